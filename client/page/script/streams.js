/** Restores the solver from the streams that client/page/split wrote. That script describes the format.
 * @param {Uint8Array} input */
export function mergeStreams(input) {
  const header = new DataView(input.buffer, input.byteOffset);
  const stateCount = header.getUint32(0, true), streamCount = header.getUint32(4, true);
  const cursors = Int32Array.from({ length: streamCount }, (_, i) => header.getUint32(8 + 4 * i, true));
  const streamOf = input.subarray(8 + 4 * streamCount), transitions = streamOf.subarray(stateCount);
  const out = new Uint8Array(input.length - cursors[0]), rest = input.subarray(cursors[streamCount - 1]);
  const end = out.length - rest.length;
  for (let at = 0, state = 0; at < end; at++) {
    const byte = input[cursors[streamOf[state]]++];
    out[at] = byte;
    state = transitions[state << 8 | byte];
  }
  out.set(rest, end);
  return out;
}
