import { Result } from "effect"
import { shorten } from "../Failure.ts"

/** A value as JSON. The copy keeps a short text from holding on to a long one. */
export const toText = (value: unknown, length: number): string => {
  const json = Result.getOrElse(Result.try(() => JSON.stringify(value ?? null)), () => "(nested too deeply)")
  return structuredClone(shorten(json, length))
}
