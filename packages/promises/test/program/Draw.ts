/** Random arguments. */
import type { Prng } from "@distkv/simulator"
import type { CallOptions, KeyBounds, Value } from "../../src/index.ts"

const KiB = 1024

/** The sizes at which a value takes another way. */
export const valueThresholds = {
  "an empty value": 1,
  "short texts of the frames' writer": 48,
  "short texts of the frames' reader": 128,
  "values in slabs, and in the rows of LMDB": KiB,
  "shared copies of arguments": 2 * KiB,
  "a page of LMDB": 4 * KiB,
  "joined answers over HTTP": 16 * KiB,
  "pieces of frames, and blocks of history": 32 * KiB,
  "small answers, values in errors, and shared changes": 64 * KiB,
  "the kept buffer of frames": 128 * KiB,
  "cached values": 256 * KiB,
  "parts of base64": 384 * KiB,
  "the window of large frames": 512 * KiB,
  "the limit": 1024 * KiB
} as const

const keys = ["a", "a/b", "b", "é😀", " ?#%+&", "..", "\uffff", "k".repeat(47), "l".repeat(127), "m".repeat(1022)]

export class Draw {
  readonly random: Prng

  constructor(random: Prng) {
    this.random = random
  }

  flag(): boolean {
    return this.random.chance(0.5)
  }

  some<A>(most: number, make: (index: number) => A): Array<A> {
    return Array.from({ length: this.random.int(1, most) }, (_, index) => make(index))
  }

  /** One of a few keys below `k/` that all steps share; rarely one that is too long. */
  key(): string {
    return `k/${this.random.chance(0.02) ? "m".repeat(1023) : this.random.pick(keys)}`
  }

  range(): KeyBounds {
    return this.random.pick([{ prefix: "k/" }, { prefix: "k/a" }, { from: "k/a/", to: "k/m" }, {
      from: "k/b",
      to: "k0"
    }])
  }

  bytes(size: number = this.size()): Uint8Array {
    return Buffer.alloc(size, Uint8Array.from({ length: 13 }, () => this.random.int(0, 255)))
  }

  /** `size` counts bytes. */
  value(size: number = this.size()): Value {
    if (this.flag()) return this.bytes(size)
    const head = size >= 3 ? this.random.pick(["\ufeff", "€", '"\n\\']) : ""
    return head + "".padEnd(size - Buffer.byteLength(head), String(this.random.bits()))
  }

  /** A call with a signal takes another way than one without. */
  options(): CallOptions {
    return { timeout: "60s", ...this.flag() && { signal: new AbortController().signal } }
  }

  private size(): number {
    const { chance, int, pick } = this.random
    return chance(0.7) ? int(1, 20) : Math.max(1, pick(Object.values(valueThresholds).slice(0, -1)) + int(-64, 64))
  }
}
