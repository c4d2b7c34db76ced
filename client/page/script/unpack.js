const PAGE_BYTES = 65536, SLACK_BYTES = 4;

/** @param {string} base64 */
function bytesOf(base64) {
  const text = atob(base64), bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** Returns the solver's module. client/page/unpack/unpack.h describes the functions that restore it.
 * @param {HTMLElement} element has the compressed solver as its text, and the unpacker and the sizes as its data */
export async function unpack({ textContent, dataset }) {
  const { instance } = await WebAssembly.instantiate(bytesOf(dataset.unpacker || ""));
  const { memory, lzma_decode, streams_merge } = /** @type {Unpacker} */ (instance.exports);
  const packed = bytesOf(textContent || ""), streamsSize = Number(dataset.streamsSize), size = Number(dataset.size);
  const pages = Math.ceil((packed.length + streamsSize + size + SLACK_BYTES) / PAGE_BYTES);
  const input = memory.grow(pages) * PAGE_BYTES, streams = input + packed.length, out = streams + streamsSize;
  new Uint8Array(memory.buffer).set(packed, input);
  lzma_decode(input, streams, streamsSize);
  streams_merge(streams, out, size);
  return new Uint8Array(memory.buffer, out, size);
}
