/**
 * `INCRBYFLOAT` and `HINCRBYFLOAT` calculate with the 64 significant bits of x86's `long double`, and print 17
 * decimals. That is why 0.1 + 0.2 is 0.3 in Redis. This file does the same with exact fractions.
 */
import type { Bytes } from "./Bytes.ts"
import { decimalNumber, parseDouble } from "./Numbers.ts"

type Fraction = readonly [numerator: bigint, denominator: bigint]
export type LongDouble = Fraction | "infinite"

const maxTextLength = 5 * 1024
const [minExponent, maxExponent] = [-16445, 16383]
const decimals = 17

const abs = (value: bigint): bigint => value < 0n ? -value : value

/** An exact half goes to the even integer. */
const roundToInteger = ([numerator, denominator]: Fraction): bigint => {
  if (numerator < 0n) return -roundToInteger([-numerator, denominator])
  const whole = numerator / denominator
  return 2n * (numerator % denominator) + whole % 2n > denominator ? whole + 1n : whole
}

const timesPowerOfTwo = ([numerator, denominator]: Fraction, exponent: number): Fraction =>
  exponent < 0 ? [numerator, denominator << BigInt(-exponent)] : [numerator << BigInt(exponent), denominator]

/** Returns undefined if the value is out of range. */
const roundToLongDouble = (value: Fraction): Fraction | undefined => {
  if (value[0] === 0n) return [0n, 1n]
  const estimate = abs(value[0]).toString(2).length - value[1].toString(2).length
  const [numerator, denominator] = timesPowerOfTwo(value, -estimate)
  const exponent = abs(numerator) < denominator ? estimate - 1 : estimate
  if (exponent < minExponent || exponent > maxExponent) return undefined
  return timesPowerOfTwo([roundToInteger(timesPowerOfTwo(value, 63 - exponent)), 1n], exponent - 63)
}

export const parseLongDouble = (text: Bytes): LongDouble | undefined => {
  if (text.length >= maxTextLength) return undefined
  const parts = decimalNumber.exec(text)
  if (parts === null) {
    const value = parseDouble(text)
    return value === undefined ? undefined : Number.isFinite(value) ? [BigInt(value), 1n] : "infinite"
  }
  const [, sign = "", whole = "", fraction = "", power = "0"] = parts
  const digits = BigInt(sign + whole + fraction)
  const exponent = Number(power) - fraction.length
  if (Math.abs(exponent) > 2 * maxTextLength) return undefined
  const scale = 10n ** BigInt(Math.abs(exponent))
  return roundToLongDouble(exponent < 0 ? [digits, scale] : [digits * scale, 1n])
}

/** The printed sum, or undefined if it is not finite. */
export const addLongDoubles = (a: LongDouble, b: LongDouble): Bytes | undefined => {
  if (a === "infinite" || b === "infinite") return undefined
  const sum = roundToLongDouble([a[0] * b[1] + b[0] * a[1], a[1] * b[1]])
  if (sum === undefined) return undefined
  const scaled = roundToInteger([sum[0] * 10n ** BigInt(decimals), sum[1]])
  const digits = String(abs(scaled)).padStart(decimals + 1, "0")
  return (scaled < 0n ? "-" : "") + digits.slice(0, -decimals) + `.${digits.slice(-decimals)}`.replace(/\.?0*$/, "")
}
