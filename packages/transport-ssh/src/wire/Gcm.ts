/** SSH's packets with AES in Galois/Counter Mode (RFC 5647): the length in the clear, encrypted blocks, and a tag. */

export type GcmAlgorithm = "aes-128-gcm" | "aes-256-gcm"

export const lengthBytes = 4
export const tagBytes = 16
export const blockBytes = 16

const nonceBytes = 12
const maxBatch = 32

/** The nonce's last eight bytes count the packets; its first four stay. */
const increment = (nonce: Uint8Array): void => {
  for (let i = nonceBytes - 1; i >= 4; i--) {
    const next = ((nonce[i] ?? 0) + 1) & 0xff
    nonce[i] = next
    if (next !== 0) return
  }
}

/**
 * Returns a function that gives the cipher for each further packet, beginning with the nonce `first`.
 *
 * Making a cipher runs much code, which has left the processor's cache by the next packet. So ciphers are made in
 * batches. The first batches are small, since many connections end after a few packets.
 */
export const prepareCiphers = <A>(first: Uint8Array, make: (nonce: Uint8Array) => A): () => A => {
  const nonce = Buffer.from(first)
  /** The next one is last. */
  const ready: Array<A> = []
  let used = 0
  return () => {
    if (ready.length === 0) {
      for (let left = Math.min(maxBatch, 1 + used / 4); left >= 1; left--) {
        ready.push(make(Buffer.from(nonce)))
        increment(nonce)
      }
      ready.reverse()
    }
    used++
    return ready.pop()!
  }
}
