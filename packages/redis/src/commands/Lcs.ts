import type { Database } from "../keyspace/Database.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { maxStringBytes } from "../protocol/Limits.ts"
import { fail, record } from "../protocol/Reply.ts"
import type { Handler } from "../state/Command.ts"
import { Options } from "./arguments/Options.ts"
import { syntaxError, toInteger } from "./arguments/Parsing.ts"

/** A stretch that both strings have. */
interface Match {
  readonly inA: number
  readonly inB: number
  readonly length: number
}

/** The stretches of a longest common subsequence, the last one first. */
const findMatches = (a: Bytes, b: Bytes): Array<Match> => {
  const width = b.length + 1
  const cells = (a.length + 1) * width
  if (2 * cells > maxStringBytes) fail("Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len")
  const lengths = new Uint16Array(cells)
  const best = (i: number, j: number): number => lengths[i * width + j]!
  for (let i = 1; i <= a.length; i++) {
    for (let j = 1; j <= b.length; j++) {
      lengths[i * width + j] = a[i - 1] === b[j - 1] ? best(i - 1, j - 1) + 1 : Math.max(best(i - 1, j), best(i, j - 1))
    }
  }
  const matches: Array<Match> = []
  for (let i = a.length, j = b.length; i > 0 && j > 0;) {
    let length = 0
    while (length < i && a[i - length - 1] === b[j - length - 1]) length++
    if (length > 0) matches.push({ inA: i -= length, inB: j -= length, length })
    else if (best(i - 1, j) > best(i, j - 1)) i--
    else j--
  }
  return matches
}

const read = (db: Database, key: Bytes): Bytes =>
  db.has(key) ? db.getIf(key, "string")?.slice() ?? fail("The specified keys must contain string values") : ""

export const longestCommonSubsequence: Handler = ({ db }, args) => {
  const [a, b] = [read(db, args[0]), read(db, args[1])]
  const wants = { IDX: false, LEN: false, WITHMATCHLEN: false }
  let minLength = 0
  for (const options = new Options(args, 2); options.remaining > 0;) {
    if (options.accept("MINMATCHLEN")) minLength = toInteger(options.next())
    else wants[options.acceptAny(["IDX", "LEN", "WITHMATCHLEN"]) ?? syntaxError()] = true
  }
  if (wants.IDX && wants.LEN) fail("If you want both the length and indexes, please just use IDX.")
  const found = findMatches(a, b)
  const common = found.map(({ inA, length }) => a.slice(inA, inA + length)).reverse().join("")
  if (!wants.IDX) return wants.LEN ? common.length : common
  const matches = found.filter(({ length }) => length >= minLength).map(({ inA, inB, length }) => {
    const ranges = [[inA, inA + length - 1], [inB, inB + length - 1]]
    return wants.WITHMATCHLEN ? [...ranges, length] : ranges
  })
  return record({ matches, len: common.length })
}
