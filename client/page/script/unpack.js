/** Returns the bytes of the solver's WebAssembly module.
 * @param {HTMLElement} element has the module as its text, compressed with gzip and encoded in Base64 */
export function unpack({ textContent }) {
  if (typeof DecompressionStream === "undefined")
    throw new Error("this page needs a newer browser: Chrome 91, Firefox 113, Safari 16.4 or later");
  const text = atob(textContent || ""), bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();
}
