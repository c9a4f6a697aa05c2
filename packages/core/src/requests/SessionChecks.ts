/** Checks the idempotency keys of callers (thesis §6.3). */
import type { IdempotencyKey, WriteOptions } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import { isMemberSession, type SessionId } from "../domain/Position.ts"
import type { Checked } from "./Checks.ts"

/** The session and sequence of a write. */
export interface Place {
  readonly session: SessionId
  readonly sequence: number
}

/** The session and sequence of a write; null if its caller gives none. */
export const placeOf = (options: WriteOptions | undefined): Checked<Place | null> => {
  const key = options?.idempotencyKey
  if (key === undefined) return null
  const place = keyPlaceOf(key)
  if (place instanceof InvalidRequest) return place
  return isMemberSession(place.session)
    ? new InvalidRequest({ message: "this session is reserved for a member: open your own with openSession" })
    : place
}

/** Accepts any session, also that of a member, which an `OutcomeUnknown` may name. */
export const keyPlaceOf = (key: IdempotencyKey): Checked<Place> => {
  if (typeof key !== "object" || key === null) {
    return new InvalidRequest({ message: "an idempotency key must be an object with session and sequence" })
  }
  const session = parseCount(key.session)
  const sequence = parseCount(key.sequence)
  return session === null || sequence === null
    ? new InvalidRequest({ message: "session and sequence must be whole numbers from 1 to 2^53 - 1" })
    : { session: session as SessionId, sequence }
}

const parseCount = (given: string | number): number | null => {
  if (typeof given === "string" && !/^[1-9]\d{0,15}$/.test(given)) return null
  const count = typeof given === "string" ? Number(given) : given
  return Number.isSafeInteger(count) && count > 0 ? count : null
}
