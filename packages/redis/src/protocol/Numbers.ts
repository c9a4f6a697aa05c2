/** Reads and prints numbers as Redis 7.0 does, which leaves most of that to the C library. */
import type { Bytes } from "./Bytes.ts"

/** A signed integer of 64 bits. Small ones are numbers, which are much faster. */
export type Int64 = number | bigint

export const minInt64: bigint = -(2n ** 63n)
export const maxInt64: bigint = 2n ** 63n - 1n

export const fitsInt64 = (value: bigint): boolean => value >= minInt64 && value <= maxInt64

/** Accepts only the form in which an integer is printed: no plus, spaces or leading zeros. */
export const parseInt64 = (text: Bytes): Int64 | undefined => {
  if (!/^(?:0|-?[1-9]\d{0,18})$/.test(text)) return undefined
  if (text.length <= 15) return Number(text)
  const value = BigInt(text)
  return fitsInt64(value) ? value : undefined
}

/** Captures the sign, the digits before and after the point, and the exponent. */
export const decimalNumber: RegExp = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i

/** Accepts `inf`, and numbers beyond the range of a double. */
export const parseAnyDouble = (text: Bytes): number | undefined => {
  if (decimalNumber.test(text)) return Number(text)
  const sign = text.startsWith("-") ? -1 : 1
  if (/^[+-]?inf(?:inity)?$/i.test(text)) return sign * Infinity
  return /^[+-]?0x[\da-f]+$/i.test(text) ? sign * Number(text.replace(/^[+-]/, "")) : undefined
}

/** Accepts `inf`, but no number that would be rounded to infinity or to zero. */
export const parseDouble = (text: Bytes): number | undefined => {
  const value = parseAnyDouble(text)
  return (value === 0 || !Number.isFinite(value)) && /^[+-]?[0.]*[1-9]/.test(text) ? undefined : value
}

/** Rounds like `toExponential`, except that an exact half goes to the even digit. */
const roundToDigits = (value: number, digits: number): string => {
  const [exact = "", exponent] = value.toExponential(digits + 30).split("e")
  return /[02468]\.?50{30}$/.test(exact) ? `${exact.slice(0, -31)}e${exponent}` : value.toExponential(digits - 1)
}

/** Prints like `%.17g`, or with fewer significant digits. */
export const formatDouble = (value: number, precision: number = 17): Bytes => {
  if (value < 0 || Object.is(value, -0)) return `-${formatDouble(-value, precision)}`
  if (Number.isSafeInteger(value) && (precision === 17 || value < 10 ** precision)) return String(value)
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "nan" : "inf"
  const [mantissa = "", power] = roundToDigits(value, precision).split("e")
  const digits = mantissa.replace(".", "").replace(/0+$/, "")
  const exponent = Number(power)
  const withPoint = (after: number): string =>
    digits.length > after ? `${digits.slice(0, after)}.${digits.slice(after)}` : digits.padEnd(after, "0")
  if (exponent < -4 || exponent >= precision) {
    return `${withPoint(1)}e${exponent < 0 ? "-" : "+"}${String(Math.abs(exponent)).padStart(2, "0")}`
  }
  return exponent < 0 ? `0.${"0".repeat(-exponent - 1)}${digits}` : withPoint(exponent + 1)
}
