/** Below this size, memory of its own costs more than the buffer's use. */
const pooledBytes = 4096

/** Only a small buffer shares its memory. Posting a view to another thread copies all that lies behind it. */
export const allocate = (bytes: number): Buffer =>
  bytes < pooledBytes ? Buffer.allocUnsafe(bytes) : Buffer.allocUnsafeSlow(bytes)

/** Copies the parts into a new buffer. */
export const joinBytes = (parts: ReadonlyArray<Uint8Array>): Buffer => {
  let bytes = 0
  for (const part of parts) bytes += part.length
  const whole = allocate(bytes)
  let offset = 0
  for (const part of parts) {
    whole.set(part, offset)
    offset += part.length
  }
  return whole
}
