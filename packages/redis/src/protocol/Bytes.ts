/**
 * Binary data as a string with one character for each byte ("latin1"). Unlike buffers, such strings are small, can be
 * the keys of a `Map`, and `<` compares them as Redis does.
 */
export type Bytes = string

/** A command's name and its arguments. It is never empty. */
export type Request = ReadonlyArray<Bytes>

/** Copies bytes out of a buffer. For a few of them, a loop is faster than the call into Node. */
export const readBytes = (buffer: Buffer, start: number, end: number): Bytes => {
  if (end - start > 8) return buffer.toString("latin1", start, end)
  const codes = new Array<number>(end - start)
  for (let i = start; i < end; i++) codes[i - start] = buffer[i]!
  return String.fromCharCode(...codes)
}

/** Copies bytes into a buffer that has room for them. */
export const writeBytes = (buffer: Buffer, start: number, bytes: Bytes): void => {
  if (bytes.length > 32) buffer.write(bytes, start, "latin1")
  else for (let i = 0; i < bytes.length; i++) buffer[start + i] = bytes.charCodeAt(i)
}
