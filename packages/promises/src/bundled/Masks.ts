/**
 * Masks and unmasks WebSocket frames four bytes at a time. In the published bundles, it stands in for the addon
 * `bufferutil`, which ws calls for all but the shortest frames. Without one, ws takes each byte by itself.
 */
const keyWord = new Int32Array(1)
const keyBytes = new Uint8Array(keyWord.buffer)

/** Changes `bytes` in place. */
export const unmask = (bytes: Uint8Array, key: Uint8Array): void => {
  const { buffer, byteOffset, length } = bytes
  // A view of words must begin at a multiple of four.
  const head = Math.min(length, -byteOffset & 3)
  const count = (length - head) >>> 2
  for (let i = 0; i < head; i++) bytes[i] = bytes[i]! ^ key[i]!
  if (count > 0) {
    for (let i = 0; i < 4; i++) keyBytes[i] = key[(head + i) & 3]!
    const [words, word] = [new Int32Array(buffer, byteOffset + head, count), keyWord[0]!]
    for (let i = 0; i < count; i++) words[i] = words[i]! ^ word
  }
  for (let i = head + 4 * count; i < length; i++) bytes[i] = bytes[i]! ^ key[i & 3]!
}

/** Writes the masked bytes of `source` to `output`, which may be the same. */
export const mask = (source: Uint8Array, key: Uint8Array, output: Uint8Array, offset: number, length: number): void => {
  if (source !== output || offset !== 0) output.set(source.subarray(0, length), offset)
  unmask(output.subarray(offset, offset + length), key)
}
