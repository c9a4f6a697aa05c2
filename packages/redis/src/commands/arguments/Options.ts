import type { Bytes } from "../../protocol/Bytes.ts"
import { syntaxError, toChoice, toPositive } from "./Parsing.ts"

/** Reads the options of a command from left to right. Whatever is missing is a syntax error. */
export class Options {
  private readonly args: ReadonlyArray<Bytes>
  private index: number

  constructor(args: ReadonlyArray<Bytes>, start: number) {
    this.args = args
    this.index = start
  }

  get remaining(): number {
    return this.args.length - this.index
  }

  /** Skips the next argument if it is this keyword, and if enough values follow it. */
  accept(keyword: string, values: number = 0): boolean {
    if (this.remaining <= values) return false
    const word = this.args[this.index]!
    if (word !== keyword && (word.length !== keyword.length || word.toUpperCase() !== keyword)) return false
    this.index++
    return true
  }

  /** Skips and returns the next argument if it is one of these keywords. */
  acceptAny<Word extends string>(keywords: ReadonlyArray<Word>, values: number = 0): Word | undefined {
    return keywords.find((keyword) => this.accept(keyword, values))
  }

  next(): Bytes {
    return this.args[this.index++] ?? syntaxError()
  }

  take(count: number = this.remaining): Array<Bytes> {
    return count > this.remaining ? syntaxError() : this.args.slice(this.index, this.index += count)
  }

  end(): void {
    if (this.remaining > 0) syntaxError()
  }
}

/** Parses `numkeys key… side [COUNT count]`, of `LMPOP` and `ZMPOP`. */
export const parseMultiPop = <Side extends string>(
  options: Options,
  ...sides: Array<Side>
): { keys: Array<Bytes>; side: Side; count: number } => {
  const keys = options.take(toPositive(options.next(), "numkeys should be greater than 0"))
  const side = toChoice(options.next(), ...sides)
  const count = options.accept("COUNT", 1) ? toPositive(options.next(), "count should be greater than 0") : 1
  options.end()
  return { keys, side, count }
}
