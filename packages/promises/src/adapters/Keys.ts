/** Turns any text into a part of a key. A prefix and two parts fit into a key. */

export const maxPrefixBytes = 200
const maxPartBytes = 400

/** Different texts give different parts, and no part has a slash. So no caller can reach into another folder. */
export const toKeyPart = (text: string | number): string => {
  // Generators of keys that are written in JavaScript also return numbers.
  const escaped = String(text).replace(/[%/#]/g, encodeURIComponent)
  if (escaped.isWellFormed() && Buffer.byteLength(escaped) <= maxPartBytes) return escaped
  return `#${process.getBuiltinModule("node:crypto").createHash("sha256").update(escaped, "utf16le").digest("hex")}`
}
