import { startSolver } from "./solver.js";

/** A worker's side of the conversation: it does what it is told, one call after the other. */
export function serve() {
  /** @type {any} */
  let solver, turn = Promise.resolve();
  const answer = async (/** @type {{id: number, name: string, args: any[]}} */ { id, name, args }) => {
    try {
      if (name === "start") solver = await startSolver(args[0]);
      const value = name === "start" ? undefined : solver[name](...args);
      postMessage({ id, value }, /** @type {any} */ (name === "strip" ? [value.values.buffer] : []));
    } catch (e) {
      const { message, hint, path, kind, subject } = /** @type {any} */ (e);
      postMessage({ id, error: { message, hint, path, kind, subject } });
    }
  };
  onmessage = ({ data }) => { turn = turn.then(() => answer(data)); };
}
