import type { Bytes } from "./Bytes.ts"
import type { TimeLimit } from "./TimeLimit.ts"

/** Matches a class such as `[^a-c]`, whose content begins at `start`. Returns the index after it, or -1. */
const matchClass = (pattern: Bytes, start: number, char: string, timeLimit: TimeLimit): number => {
  const negated = pattern[start] === "^"
  let found = false
  let i = negated ? start + 1 : start
  for (; i < pattern.length && pattern[i] !== "]"; i++) {
    const escaped = pattern[i] === "\\" && i + 1 < pattern.length
    const from = pattern[escaped ? ++i : i]!
    const to = !escaped && pattern[i + 1] === "-" && i + 2 < pattern.length ? pattern[i += 2]! : from
    found ||= (from <= char && char <= to) || (to <= char && char <= from)
  }
  timeLimit.step(i - start)
  return found === negated ? -1 : Math.min(i + 1, pattern.length)
}

/** Matches one character. Returns the next index in the pattern, or -1. */
const matchOne = (pattern: Bytes, index: number, char: string, timeLimit: TimeLimit): number => {
  if (pattern[index] === "?") return index + 1
  if (pattern[index] === "[") return matchClass(pattern, index + 1, char, timeLimit)
  const literal = pattern[index] === "\\" && index + 1 < pattern.length ? index + 1 : index
  return pattern[literal] === char ? literal + 1 : -1
}

/** Matches a pattern of `KEYS`. Only the latest `*` is ever tried again, so no pattern takes exponential time. */
export const matchesGlob = (pattern: Bytes, text: Bytes, timeLimit: TimeLimit): boolean => {
  if (text === "") return pattern === "" || pattern === "*"
  let afterStar = -1
  let starEnd = 0
  for (let inPattern = 0, inText = 0;;) {
    timeLimit.step()
    if (pattern[inPattern] === "*") {
      if (++inPattern === pattern.length) return true
      afterStar = inPattern
      starEnd = inText
      continue
    }
    if (inText === text.length) return inPattern === pattern.length
    inPattern = matchOne(pattern, inPattern, text[inText++]!, timeLimit)
    if (inPattern >= 0) continue
    if (afterStar < 0) return false
    inPattern = afterStar
    inText = ++starEnd
  }
}
