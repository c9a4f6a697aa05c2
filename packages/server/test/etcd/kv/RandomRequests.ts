/**
 * Random requests over a few keys. They avoid the documented differences from etcd, and requests with two faults, for
 * which either error is right.
 */
import type { Message } from "../Etcd.ts"
import { compare, del, get, idleDeletes, put, txn } from "./Requests.ts"

export const leases: ReadonlyArray<number> = [7, 2 ** 40]

const longest = "b".repeat(1024)
/** Go's sort keeps equal entries in their order only if there are at most twelve. */
const keys = ["\0", "a", "a\0", "a/1", "a/2", "b", longest, "c¿", "c¿x", "cÀ", "\uffff", "\u{10000}"]
const impossible = [[0xff], [0x63, 0xc2], [0x63, 0xc2, 0xc0], [0x61, 0x80], [0xed, 0xa0, 0x80], `${longest}\0`]
  .map((bytes) => Buffer.from(bytes as string))

export class RandomRequests {
  #state: number
  #revision = 1
  /** The one kind of fault that the present request may have. */
  #fault: "lease" | "key" | "compacted" | "future" = "lease"
  #compacted = 1

  constructor(seed: number) {
    this.#state = seed
  }

  /** Takes note of the short form of a response. */
  observe(response: string): void {
    this.#revision = Number(/^r(\d+)/.exec(response)?.[1] ?? this.#revision)
  }

  next(): Message {
    this.#fault = this.#pick(["lease", "key", "compacted", "future"] as const)
    if (this.#isOneIn(40)) {
      const revision = Math.max(0, this.#revision + 1 - this.#below(12))
      if (revision <= this.#revision) this.#compacted = Math.max(this.#compacted, revision)
      return { compact: { revision, physical: this.#isOneIn(2) } }
    }
    if (this.#isOneIn(8)) return this.#swap()
    if (this.#isOneIn(2)) return this.#txn(0, this.#isOneIn(6))
    return this.#pick([
      () => this.#get(),
      () => this.#get(),
      () => this.#put(),
      () => this.#put(),
      () => this.#delete(true)
    ])()
  }

  #below(count: number): number {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor(this.#state / 2 ** 32 * count)
  }

  #isOneIn(count: number): boolean {
    return this.#below(count) === 0
  }

  #pick<A>(all: ReadonlyArray<A>): A {
    return all[this.#below(all.length)]!
  }

  #some<A>(most: number, make: () => A): ReadonlyArray<A> {
    return Array.from({ length: this.#below(most + 1) }, make)
  }

  #bound(): string | Buffer {
    return this.#isOneIn(6) ? this.#pick(impossible) : this.#pick(keys)
  }

  /** etcd takes an empty end for an open one if it is on the wire, where most clients leave it out. */
  #end(): string | Buffer | undefined {
    return this.#isOneIn(3) ? undefined : this.#isOneIn(2) ? "\0" : this.#bound()
  }

  #recent(): number {
    return this.#revision + 1 - this.#below(15)
  }

  #pastRevision(): number {
    if (this.#fault === "future" && this.#isOneIn(4)) return this.#revision + 1
    const least = this.#fault === "compacted" ? this.#compacted - 1 : this.#compacted
    return this.#isOneIn(2) ? least : least + this.#below(this.#revision - least + 1)
  }

  #get(serializable = this.#isOneIn(4)): Message {
    const limit = this.#isOneIn(2) ? 0 : this.#below(6) - 1
    const sort_target = this.#isOneIn(2) ? 0 : this.#below(5)
    // With a limit and without an order, etcd sorts only the first keys.
    const sort_order = sort_target > 0 && limit > 0 ? 1 + this.#below(2) : this.#below(3)
    const filters = ["min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision"]
    return get(this.#bound(), {
      range_end: this.#end(),
      limit,
      sort_target,
      sort_order,
      serializable,
      revision: this.#isOneIn(5) ? this.#pastRevision() : 0,
      keys_only: this.#isOneIn(4),
      count_only: this.#isOneIn(8),
      ...Object.fromEntries(filters.filter(() => this.#isOneIn(10)).map((name) => [name, this.#recent()]))
    })
  }

  #value(): string {
    return this.#pick(["", "1", "2", "22", "é"])
  }

  #put(): Message {
    const [ignore_value, ignore_lease] = [0, 1].map(() => this.#fault === "key" && this.#isOneIn(3))
    const unknown = this.#fault === "lease" ? [8, -1, "9223372036854775807"] : []
    const lease = !ignore_lease && this.#isOneIn(3) ? this.#pick([...leases, ...leases, ...unknown]) : 0
    return put(this.#pick(keys), ignore_value ? "" : this.#value(), {
      lease,
      ignore_value,
      ignore_lease,
      prev_kv: this.#isOneIn(2)
    })
  }

  /** In a txn, etcd overlooks a put into a deleted range that has no end. */
  #delete(mayBeOpen: boolean): Message {
    const end = this.#isOneIn(2) ? undefined : this.#end()
    return del(this.#bound(), { range_end: end === "\0" && !mayBeOpen ? undefined : end, prev_kv: this.#isOneIn(2) })
  }

  #compare(): Message {
    const target = this.#pick(["version", "create_revision", "mod_revision", "value", "lease"] as const)
    const numbers = target === "lease" ? [...leases, "9223372036854775807"] : [1, 2, this.#recent(), this.#recent()]
    const operand = target === "value" ? this.#value() : this.#pick([0, 0, -1, ...numbers])
    const made = compare(
      this.#bound(),
      target,
      this.#pick(["=", ">", "<", "!="] as const),
      operand,
      this.#isOneIn(3) ? this.#end() : undefined
    )
    return this.#isOneIn(30) ? { ...made, [this.#pick(["target", "result"])]: 9 } : made
  }

  /** Kubernetes' txn, and txns that are almost like it. */
  #swap(): Message {
    const key = this.#pick(keys)
    const choose = () => this.#isOneIn(8) ? this.#pick(keys) : key
    const guard = compare(choose(), "mod_revision", this.#isOneIn(8) ? ">" : "=", this.#isOneIn(3) ? 0 : this.#recent())
    const write = put(key, "", { ...this.#put().request_put, key })
    const read = get(key, { ...this.#get().request_range, key: choose(), range_end: undefined })
    return txn([guard], [write], this.#isOneIn(4) ? [] : [read])
  }

  #txn(depth: number, isSerializable: boolean): Message {
    const branch = (): ReadonlyArray<Message> => {
      // etcd also overlooks a delete in a nested txn after a put in an earlier one.
      let mayNest = depth < 2 && this.#isOneIn(3)
      return this.#some(4, () => {
        if (isSerializable || this.#isOneIn(3)) return this.#get(isSerializable)
        if (!mayNest || this.#isOneIn(2)) return this.#isOneIn(3) ? this.#delete(false) : this.#put()
        mayNest = false
        return this.#txn(depth + 1, false)
      })
    }
    // With these, the store's txn has no room for reads, so they go to the history.
    const padding = depth === 0 && !isSerializable && this.#isOneIn(6) ? idleDeletes : []
    return txn(this.#some(2, () => this.#compare()), [...branch(), ...padding], [...padding, ...branch()])
  }
}
