/** The texts of a job that can be edited, and the job with its edits. */

/** The number that a text is, or NaN.
 * @param {string} text */
export const numberOf = text => /^\s*[-+]?[\d.]+(e[-+]?\d+)?\s*$/i.test(text) ? Number(text) : NaN;

/** Whether a text can be the name of a parameter.
 * @param {string} text */
export const isName = text => /^\p{L}[\p{L}\p{M}\p{N}_]*$/u.test(text);

/** The same for a variable or one of its derivatives.
 * @param {string} text */
export const isVariable = text => isName(text.replace(/'+$/, ""));

/** The names and numbers in texts.
 * @param {string[]} texts */
export const wordsOf = texts => new Set(texts.flatMap(text => text.match(/[\p{L}\p{M}\p{N}_]+/gu) || []));

/** @param {Formula["keys"]} keys @param {string} label @param {any} value @returns {Formula[]} */
function formulaAt(keys, label, value) {
  const path = keys.map(key => typeof key === "number" ? `[${key}]` : `.${key}`).join("").slice(1);
  return ["string", "number"].includes(typeof value) ? [{ path, keys, label, text: String(value) }] : [];
}

/** The entries of an object of a job, without its comments.
 * @param {any} object @returns {[string, any][]} */
const entriesOf = object =>
  typeof object === "object" ? Object.entries(object).filter(([key]) => !/^(\/\/|[#_])/.test(key)) : [];

/** In the order of their fields. An equation needs no label.
 * @param {Job} job @returns {Formula[]} */
export function formulasOf(job) {
  return [
    ...entriesOf(job.equations).map(([k, text]) => formulaAt(["equations", Number(k)], "", text)),
    ...entriesOf(job.let).map(([name, text]) => formulaAt(["let", name], name, text)),
    ...entriesOf(job.start).map(([name, text]) => formulaAt(["start", name], `initial ${name}`, text)),
    formulaAt(["period"], "period", job.period),
    ...entriesOf(job.events).flatMap(([event, { when, set }]) => [
      formulaAt(["events", event, "when"], event, when),
      ...entriesOf(set).map(([name, text]) =>
        formulaAt(["events", event, "set", name], `${name} after ${event}`, text)),
    ]),
  ].flat();
}

/** The formulas of a job after edits. An edit "let.NAME" adds that parameter, but only while a formula uses it.
 * An edit "start.NAME" adds that initial condition, while a formula has the derivative of NAME.
 * @param {Job} given @param {Edits} edits */
export function editedFormulas(given, edits) {
  const own = formulasOf(given).map(formula => ({ ...formula, text: edits[formula.path] ?? formula.text }));
  const others = Object.entries(edits).filter(([path]) => !own.some(formula => formula.path === path));
  const texts = [...own.map(({ text }) => text), ...others.map(([, text]) => text)];
  const words = wordsOf(texts);
  const added = others.flatMap(([path, text]) => {
    const [key, name = ""] = path.split(".");
    if (key === "start" && isVariable(name) && texts.some(formula => formula.includes(`${name}'`)))
      return formulaAt([key, name], `initial ${name}`, text);
    return key === "let" && isName(name) && words.has(name) ? formulaAt([key, name], name, text) : [];
  });
  return { own, added };
}

/** @param {any} part @param {Formula["keys"]} keys @param {string | number | undefined} value @returns {any} */
function replace(part, [key, ...rest], value) {
  const changed = { [key]: rest.length ? replace(part[key], rest, value) : value };
  return Object.assign(Array.isArray(part) ? [...part] : { ...part }, changed);
}

/** The job after edits. An empty field removes an added parameter, an initial condition or the period.
 * @param {Job} given @param {Edits} edits @returns {Job} */
export function withEdits(given, edits) {
  const { own, added } = editedFormulas(given, edits);
  const changed = [...own.filter(({ path }) => path in edits), ...added.filter(({ text }) => text.trim())];
  return changed.reduce((job, { keys, text }) => {
    const isNumber = ["let", "start", "period"].includes(String(keys[0])) && isFinite(numberOf(text));
    const isRemoved = ["start", "period"].includes(String(keys[0])) && !text.trim();
    return replace(job, keys, isRemoved ? undefined : isNumber ? Number(text) : text);
  }, given);
}
