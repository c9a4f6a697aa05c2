/** The address that a replica on all interfaces states to the others. */
import { isLoopback, splitHostPort } from "../domain/HostPort.ts"
import type { Address, PublicKey } from "../domain/Identity.ts"
import type { Answer } from "./Survey.ts"

const isLocal = (address: Address): boolean => isLoopback(splitHostPort(address)?.host ?? "")

/**
 * The address at which the replica met itself, or else the one from which it reached another. A loopback address comes
 * last, because many systems give one for their own name. Null before the first meeting.
 */
export const chooseOwnAddress = (
  answers: ReadonlyArray<Answer>,
  ownKey: PublicKey,
  current: Address | null
): Address | null => {
  const met = answers.filter(({ publicKey }) => publicKey === ownKey).map(({ address }) => address)
  const used = answers.filter(({ publicKey }) => publicKey !== ownKey).flatMap(({ ownAddress }) => ownAddress ?? [])
  const known = current === null || isLocal(current) ? [] : [current]
  const choices = [met.filter((one) => !isLocal(one)), used.filter((one) => !isLocal(one)), known, met, used]
    .find((some) => some.length > 0) ?? []
  // IPv4 sorts before the bracket of IPv6.
  return current !== null && choices.includes(current) ? current : choices.sort()[0] ?? current
}
