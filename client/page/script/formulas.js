/** The fields of a job, which may have any notation, and the job with their edits. */

/** The path of the whole job's text. No key of a job has this name. */
export const WHOLE = "*";
/** These keys have no fields. Like all others, they can be edited in the text of the whole job. */
const WITHOUT_FIELDS = ["format", "name", "comment", "data", "grid", "points", "output", "errors", "tiles"];
/** The members of these keys are constants or definitions. */
const DEFINITIONS = ["let", "constants", "parameters"];

/** The number that a text is, or NaN.
 * @param {string} text */
export const numberOf = text => /^\s*[-+]?[\d.]+(e[-+]?\d+)?\s*$/i.test(text) ? Number(text) : NaN;

/** What the text of a field stands for: a number, any other JSON, or else a formula.
 * @param {string} text */
export function valueOf(text) {
  if (isFinite(numberOf(text))) return Number(text);
  try { return JSON.parse(text); } catch { return text; }
}

/** The converse, in one line.
 * @param {any} value */
const textOf = value => typeof value === "string" ? value
  : JSON.stringify(value, null, 1).replace(/,\n +/g, ", ").replace(/\n\s+|\n/g, "");

/** Whether a text can be the name of a parameter.
 * @param {string} text */
export const isName = text => /^\p{L}[\p{L}\p{M}\p{N}_]*$/u.test(text);

/** The same for a variable or one of its derivatives.
 * @param {string} text */
export const isVariable = text => isName(text.replace(/'+$/, ""));

/** @param {Formula["keys"]} keys */
function labelOf([key, name, part, variable]) {
  if (key === "equations") return "";
  if (name === undefined) return `${key} =`;
  if (key === "events") return `${name}: ${part}${variable ? ` ${variable} =` : ""}`;
  return key === "start" ? `initial ${name} =` : `${name} =`;
}

/** @param {Formula["keys"]} keys @param {any} value @returns {Formula} */
function formulaAt(keys, value) {
  const path = keys.map(key => typeof key === "number" ? `[${key}]` : `.${key}`).join("").slice(1);
  const name = keys.length === 1 || DEFINITIONS.includes(String(keys[0])) ? String(keys[keys.length - 1]) : "";
  return { path, keys, name, label: labelOf(keys), text: textOf(value), isNumber: isFinite(numberOf(textOf(value))) };
}

/** Whether each member of a value has a field of its own.
 * @param {Formula["keys"]} keys @param {any} value */
function isGroup([key, name, part, variable], value) {
  if (typeof value !== "object" || !value) return false;
  if (key === "events") return part === undefined || part === "set" && variable === undefined;
  return name === undefined && [undefined, "equations", "start", ...DEFINITIONS].some(group => group === key);
}

/** The fields of a job or of a part of it, in the order of the text. Comments and long lists have none.
 * @param {any} value @param {Formula["keys"]} keys of that part @returns {Formula[]} */
export function formulasOf(value, keys = []) {
  const LONG = 200; // characters
  if (value === undefined) return [];
  if (!isGroup(keys, value))
    return typeof value === "string" || textOf(value).length < LONG ? [formulaAt(keys, value)] : [];
  return Object.entries(value)
    .filter(([key]) => !/^(\/\/|[#_])/.test(key) && (keys.length || !WITHOUT_FIELDS.includes(key)))
    .flatMap(([key, part]) => formulasOf(part, [...keys, Array.isArray(value) ? Number(key) : key]));
}

/** The fields of a job after edits. An edit "start.NAME" adds that initial condition. An edit "let.NAME" adds that
 * parameter, but only while the job uses it.
 * @param {Job} base @param {Edits} edits */
export function editedFormulas(base, edits) {
  const own = formulasOf(base).map(formula => ({ ...formula, text: edits[formula.path] ?? formula.text }));
  const others = Object.entries(edits).filter(([path]) => path !== WHOLE && !own.some(each => each.path === path));
  const outputs = JSON.stringify(base.output ?? "").replace(/"\w+"/g, ""); // a name alone is a built-in output
  const texts = [...own.map(({ text }) => text), ...others.map(([, text]) => text), outputs];
  const words = new Set(texts.join(" ").match(/[\p{L}\p{M}\p{N}_]+/gu));
  const added = others.flatMap(([path, text]) => {
    const [key, name = ""] = path.split(".");
    const isAdded = key === "start" ? isVariable(name) : key === "let" && isName(name) && words.has(name);
    return isAdded ? [{ ...formulaAt([key, name], text), isNumber: true }] : [];
  });
  return { own, added };
}

/** @param {any} part @param {Formula["keys"]} keys @param {any} value @returns {any} */
function replace(part, [key, ...rest], value) {
  const copy = Array.isArray(part) ? [...part] : { ...typeof part === "object" && part };
  return Object.assign(copy, { [key]: rest.length ? replace(copy[key], rest, value) : value });
}

/** The job after the edits of its fields. An empty field removes its key, but not an equation.
 * @param {Job} base @param {Edits} edits @returns {Job} */
export function withEdits(base, edits) {
  const { own, added } = editedFormulas(base, edits);
  const changed = [...own.filter(({ path }) => path in edits), ...added.filter(({ text }) => text.trim())];
  return changed.reduce((job, { keys, text }) =>
    replace(job, keys, keys[0] === "equations" ? text : text.trim() ? valueOf(text) : undefined), base);
}

/** The edits after one more. The text of the whole job shows the edits of its fields, and so takes their place.
 * It does not show the chosen case, nor the values of fixed parameters. Those stay, each with its source.
 * @param {Edits} edits @param {string} path @param {string} text @param {Fixed[]} fixed @returns {Edits} */
export function withEdit(edits, path, text, fixed) {
  const kept = Object.entries(edits).filter(([key]) => path !== WHOLE || /^(grid|points)(\.|$)/.test(key));
  const source = fixed.find(parameter => parameter.path === path)?.source;
  return { ...Object.fromEntries(kept), [path]: text, ...source && { [sourceKeyOf(path)]: source } };
}

/** The key among the edits that says for which axis or cell the value of a fixed parameter was chosen.
 * @param {string} path */
const sourceKeyOf = path => `${path}.source`;

/** The text that was chosen for a fixed parameter, or undefined. It gives way when its axis or cell is edited, unless
 * the new axis has that value too.
 * @param {Edits} edits @param {Fixed} parameter */
export function chosenText(edits, { path, source, stops }) {
  const { [path]: text, [sourceKeyOf(path)]: chosenFor = source } = edits;
  return chosenFor === source || stops?.includes(numberOf(text ?? "")) ? text : undefined;
}
