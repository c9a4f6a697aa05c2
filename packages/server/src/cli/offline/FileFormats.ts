/** Names the format of a file that was given by mistake. */

/** The bytes that a guess needs. */
export const beginningBytes = 512

/** The first bytes of common compressed formats, and the commands that unpack them. */
const packed: ReadonlyArray<readonly [beginning: string, name: string, unpack: string]> = [
  ["\x1f\x8b", "gzip", "gunzip"],
  ["\x28\xb5\x2f\xfd", "zstd", "unzstd"],
  ["\xfd7zXZ", "xz", "unxz"],
  ["BZh", "bzip2", "bunzip2"],
  ["PK\x03\x04", "zip", "unzip"]
]

/** True if the first bytes of a file are those of a database of bbolt, such as a snapshot of etcd. */
export const beginsAsBolt = (bytes: Uint8Array): boolean =>
  Buffer.from(bytes.subarray(16, 20)).toString("hex") === "edda0ced"

/** True if the bytes have no control characters except white space. */
const isText = (bytes: Uint8Array): boolean => bytes.every((byte) => byte >= 32 || (byte >= 9 && byte <= 13))

/** The apparent kind of a file that is not a backup, with the remedy; empty if unknown. */
export const guessFormat = (beginning: Uint8Array): string => {
  if (beginning.length === 0) return ": it is empty"
  const text = Buffer.from(beginning).toString("latin1")
  const found = packed.find(([start]) => text.startsWith(start))
  if (found !== undefined) return `: it is compressed with ${found[1]}. Decompress it first, with ${found[2]}`
  if (/^(age-encryption\.org\/|-----BEGIN AGE )/.test(text)) {
    return ": it is encrypted with age. Decrypt it first, with age --decrypt"
  }
  if (text.slice(257, 262) === "ustar") return ": it is a tar archive. Extract the backup first, with tar -x"
  return isText(beginning) || /^(\xff\xfe|\xfe\xff)/u.test(text) ? ": it is a text file" : ""
}
