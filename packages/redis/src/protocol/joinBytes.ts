/** Copies the parts into memory of their own. Posting a view to another thread would copy all that lies behind it. */
export const joinBytes = (parts: ReadonlyArray<Uint8Array>): Buffer => {
  const whole = Buffer.allocUnsafeSlow(parts.reduce((sum, { length }) => sum + length, 0))
  let offset = 0
  for (const part of parts) {
    whole.set(part, offset)
    offset += part.length
  }
  return whole
}
