/** The value of a counter: a safe integer in decimal digits. */
import type { SetFlaw } from "../Txn.ts"

/** The value is no counter, or the sum is out of range. An outcome has room only for the flaws of a set. */
export type CountFlaw = Exclude<SetFlaw, "LeaseNotFound">

const maxLength = String(Number.MIN_SAFE_INTEGER).length

/** NaN unless `encodeCount` gives exactly these bytes. */
export const decodeCount = (value: Uint8Array): number => {
  if (value.length > maxLength) return Number.NaN
  const text = String.fromCharCode(...value)
  const count = Number(text)
  return Number.isSafeInteger(count) && String(count) === text ? count : Number.NaN
}

export const encodeCount = (count: number): Uint8Array => Uint8Array.from(String(count), (digit) => digit.charCodeAt(0))

/** A counter without a value begins at 0. */
export const addToCount = (value: Uint8Array | undefined, by: number): number | CountFlaw => {
  const sum = (value === undefined ? 0 : decodeCount(value)) + by
  return Number.isNaN(sum) ? "CompareFailed" : Number.isSafeInteger(sum) ? sum : "TooManyEntries"
}

export const outOfRange = "would leave the range of safe integers"

export const describeCountFlaw = (key: string, flaw: CountFlaw): string =>
  flaw === "CompareFailed"
    ? `the value of ${JSON.stringify(key)} is not a safe integer in decimal digits, such as 42 or -7, so nothing was ` +
      "changed; count in a key of its own, or change a field of a record with a collection's update"
    : `the counter ${JSON.stringify(key)} ${outOfRange}, so nothing was changed; reset it, or count in larger units`
