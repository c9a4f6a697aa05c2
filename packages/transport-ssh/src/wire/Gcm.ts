/** SSH's packets with AES in Galois/Counter Mode (RFC 5647): the length in the clear, encrypted blocks, and a tag. */

export type GcmAlgorithm = "aes-128-gcm" | "aes-256-gcm"

export const lengthBytes = 4
export const tagBytes = 16
export const blockBytes = 16

/** The nonce's last eight bytes count the packets; its first four stay. */
export const increment = (nonce: Buffer): void => {
  for (let i = 11; i >= 4; i--) {
    const next = ((nonce[i] ?? 0) + 1) & 0xff
    nonce[i] = next
    if (next !== 0) return
  }
}
