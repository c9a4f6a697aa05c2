/**
 * How two nodes prove to each other that they know a secret of their cluster, without sending it.
 *
 * A proof is a MAC of the prover's side and of both public keys. The transport shows that each node owns its key. So a
 * proof is useless to all but its maker, and is accepted only by the node for which it was made. The node that dials
 * proves first, so a stranger that connects is sent nothing.
 */

/** Computes the MAC of a text, under a key that is derived from one secret. */
export type Mac = (text: string) => string

/** The public keys of the two ends of a connection. */
export interface Ends {
  readonly dialer: string
  readonly acceptor: string
}

const prove = (mac: Mac, side: keyof Ends, { acceptor, dialer }: Ends): string =>
  mac(JSON.stringify(["distkv introduction", side, dialer, acceptor]))

/** Compares the MACs of both texts, so that the time reveals nothing about the right proof. */
const isProof = (mac: Mac, side: keyof Ends, ends: Ends, given: string): boolean =>
  mac(given) === mac(prove(mac, side, ends))

/** The proofs of the node that dials, one for each of its secrets. */
export const offerProofs = (macs: ReadonlyArray<Mac>, ends: Ends): ReadonlyArray<string> =>
  macs.map((mac) => prove(mac, "dialer", ends))

/** The acceptor's proof of its first secret that the dialer has proved too; null if they share none. */
export const answerProofs = (macs: ReadonlyArray<Mac>, ends: Ends, offered: ReadonlyArray<string>): string | null => {
  const shared = macs.find((mac) => offered.some((proof) => isProof(mac, "dialer", ends, proof)))
  return shared === undefined ? null : prove(shared, "acceptor", ends)
}

/** True if the acceptor has proved one of the dialer's secrets. */
export const isAnswerRight = (macs: ReadonlyArray<Mac>, ends: Ends, answer: string): boolean =>
  macs.some((mac) => isProof(mac, "acceptor", ends, answer))
