/**
 * The definitions of indexes, and how far each is filled: table 7. It has rows from level 5 on, and a new cluster takes
 * them over. Each is under its id: version u8, state u8, the three counts of `IndexStatus` u64, the cursor, and the
 * definition as in `formats/IndexSpecCodec.ts`.
 *
 * Invariant: no two indexes have the same definition, and those that are not being dropped keep the limit per key.
 */
import { allocate, putU64 } from "../../domain/Bytes.ts"
import {
  type IndexSpec,
  IndexState,
  type IndexStatus,
  isSameSpec,
  toIndexShape,
  toSpec
} from "../../domain/indexes/Definition.ts"
import type { IndexShape } from "../../domain/indexes/IndexKeys.ts"
import { indexRoot } from "../../domain/indexes/Layout.ts"
import type { SessionId } from "../../domain/Position.ts"
import { putSessionKey, sessionKeyBytes, type SessionRow } from "../../domain/SessionRow.ts"
import { ByteReader } from "../../formats/ByteReader.ts"
import { type OwnedSpec, putSized, putSpec, readSpec, sizedBytes, specBytes } from "../../formats/IndexSpecCodec.ts"
import type { Fingerprint } from "./Fingerprint.ts"
import { numberIn, type RowTable, tableSpan } from "./TableRow.ts"

const rowVersion = 1
const block = 7 * tableSpan

export interface Index extends IndexStatus, Omit<IndexShape, "prefix"> {
  /** While it is filling: the records below this bound have their entries. */
  readonly cursor: string
  /** The credential that has declared it. Admins and the nodes' own processes have none. */
  readonly owner?: string | undefined
}

/** An index whose filling has not begun. */
export const makeIndex = ({ owner, spec }: OwnedSpec, id: number): Index => ({
  ...toIndexShape(spec, id),
  ...toSpec(spec),
  owner,
  id,
  state: "filling",
  filled: 0,
  duplicates: 0,
  overlong: 0,
  cursor: spec.prefix
})

export class Indexes implements RowTable {
  /** In the order of their ids. */
  all: ReadonlyArray<Index> = []
  /** Those that the leader has to fill or to drop. */
  unfinished: ReadonlyArray<Index> = []
  /** The most indexes that cover one key. */
  mostPerKey = 0
  /** The indexes that have become ready with duplicates or overlong records, until the node has warned of them. */
  readonly flawed: Array<Index> = []
  /** Those that writes maintain. */
  private maintained: ReadonlyArray<Index> = []
  private readonly changed = new Map<number, Index | null>()
  private readonly fingerprint: Fingerprint

  constructor(fingerprint: Fingerprint) {
    this.fingerprint = fingerprint
  }

  /** True if a change of this key may change an entry, or be refused. */
  concerns(key: string): boolean {
    return key.startsWith(indexRoot) || (this.mostPerKey > 0 && this.findCovering(key).length > 0)
  }

  findCovering(key: string): ReadonlyArray<Index> {
    return this.maintained.filter(({ prefix }) => key.startsWith(prefix))
  }

  /** The most indexes that cover one key with this prefix. */
  countCovering(prefix: string): number {
    const nested = this.maintained.map((index) => index.prefix).filter((other) => other.startsWith(prefix))
    return Math.max(...[prefix, ...nested].map((key) => this.findCovering(key).length))
  }

  find(id: number): Index | undefined {
    return this.all.find((index) => index.id === id)
  }

  findSame(spec: IndexSpec): Index | undefined {
    return this.all.find((index) => isSameSpec(index, spec))
  }

  /** Replaces the index with its id. A new one must have the highest. */
  put(index: Index): void {
    const place = this.all.findIndex(({ id }) => id === index.id)
    this.keep(place < 0 ? [...this.all, index] : this.all.with(place, index))
    this.changed.set(index.id, index)
    this.fingerprint.add(index.id, IndexState.literals.indexOf(index.state), index.filled, index.duplicates)
    if (index.state === "ready" && index.duplicates + index.overlong > 0) this.flawed.push(index)
  }

  remove(id: number): void {
    this.keep(this.all.filter((index) => index.id !== id))
    this.changed.set(id, null)
    this.fingerprint.add(id, this.all.length)
  }

  takeRows(): ReadonlyArray<SessionRow> {
    const rows = Array.from(
      this.changed,
      ([id, index]) => ({ session: id as SessionId, block, bytes: index === null ? null : encode(index) })
    )
    this.changed.clear()
    return rows
  }

  load(row: Uint8Array): string | null {
    const reader = new ByteReader(row, sessionKeyBytes)
    if (reader.u8() !== rowVersion) reader.reject("another version")
    const state = IndexState.literals[reader.u8()]
    const counts = { filled: reader.u64(), duplicates: reader.u64(), overlong: reader.u64() }
    const cursor = reader.text(reader.u16())
    const index = makeIndex(readSpec(reader), numberIn(row, 0))
    reader.end()
    if (state === undefined) reader.reject("an unknown state of an index")
    else this.keep([...this.all, { ...index, ...counts, cursor, state }])
    return reader.flaw
  }

  loaded(): void {}

  private keep(all: ReadonlyArray<Index>): void {
    this.all = all
    this.unfinished = all.filter(({ state }) => state !== "ready")
    this.maintained = all.filter(({ state }) => state !== "dropping")
    this.mostPerKey = this.countCovering("")
  }
}

export const isOfIndex = (row: Uint8Array): boolean => numberIn(row, 8) === block

const encode = (index: Index): Uint8Array => {
  const owned = { spec: index, owner: index.owner }
  const bytes = allocate(sessionKeyBytes + 26 + sizedBytes(index.cursor) + specBytes(owned))
  let at = putSessionKey(bytes, index.id as SessionId, block)
  bytes[at++] = rowVersion
  bytes[at++] = IndexState.literals.indexOf(index.state)
  for (const count of [index.filled, index.duplicates, index.overlong]) at = putU64(bytes, at, count)
  putSpec(bytes, putSized(bytes, at, index.cursor), owned)
  return bytes
}
