// The rules for the scripts of the page. tests/lint sets NODE_PATH to the modules of deploy/install-deps.
const globals = require("globals");

const message = "text of a job stays text";

module.exports = [require("@eslint/js").configs.recommended, {
  languageOptions: { globals: { ...globals.browser, ...globals.worker } },
  plugins: { style: require("@stylistic/eslint-plugin") },
  rules: {
    "no-empty": ["error", { allowEmptyCatch: true }],
    "curly": ["error", "multi"], "eqeqeq": "error", "no-eval": "error", "no-implied-eval": "error",
    "no-shadow": "error", "no-var": "error", "prefer-const": "error",
    "max-lines": ["error", 400], "max-lines-per-function": ["error", 70],
    "no-restricted-properties": ["error",
      ...["innerHTML", "outerHTML", "insertAdjacentHTML"].map(property => ({ property, message }))],
    "style/quotes": ["error", "double", { avoidEscape: true, allowTemplateLiterals: "always" }],
    "style/semi": "error", "style/max-len": ["error", 120],
  },
}];
