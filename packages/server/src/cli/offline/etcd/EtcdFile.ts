/** Checks that a file is a whole snapshot of etcd: a bbolt database with etcd's buckets, followed by its SHA-256. */
import { beginsAsSnapshot } from "@distkv/core/internal"
import { createHash } from "node:crypto"
import { fstatSync } from "node:fs"
import { beginningBytes, guessFormat } from "../FileFormats.ts"
import { BoltFile, type Bucket, damaged, findMeta, readAt, UnusableFile } from "./BoltFile.ts"
import { parseRevision } from "./EtcdKeys.ts"

const hashBytes = 32
const pieceBytes = 1024 * 1024

export interface EtcdFile {
  readonly bolt: BoltFile
  /** The history of all keys. */
  readonly records: Bucket
  /** The revision of the last compaction; 0 if there was none. It may be above all records. */
  readonly compacted: number
  readonly users: number
  readonly roles: number
  /** See `BoltMeta`. */
  readonly hasBothPages: boolean
}

const foreign = (guess: string): UnusableFile => new UnusableFile(`is not a snapshot of etcd${guess}`)

/** Yields between its steps. Throws `UnusableFile`, or the error of a read. */
export function* inspectEtcdFile(descriptor: number, skipHashCheck: boolean): Generator<void, EtcdFile> {
  const { size } = fstatSync(descriptor)
  const beginning = readAt(descriptor, 0, beginningBytes)
  if (beginning.length >= hashBytes && beginsAsSnapshot(beginning)) {
    throw foreign(": it is a backup made by distkv. Restore it without --from-etcd")
  }
  // An archive or a text may have a database further in.
  const guess = guessFormat(beginning)
  const meta = guess === "" ? findMeta(descriptor) : null
  if (meta === null) throw foreign(guess)
  const needed = meta.pages * meta.pageBytes
  if (size < needed) throw damaged(`it is cut off after ${size} of ${needed} bytes`)
  const extra = size % meta.pageBytes
  if (!skipHashCheck && extra !== 0) {
    if (extra !== hashBytes) throw damaged(`it ends with ${extra} bytes, and not with the ${hashBytes} of a SHA-256`)
    yield* checkHash(descriptor, size - hashBytes)
  }
  const bolt = new BoltFile(descriptor, meta)
  const [records, settings] = [bolt.findBucket("key"), bolt.findBucket("meta")]
  if (records === null || settings === null) throw foreign(": it is a bbolt database of another program")
  if (!skipHashCheck && extra === 0) {
    throw new UnusableFile(
      "has no SHA-256 at its end, so damage could go unnoticed. Give the file of etcdctl snapshot save; or, if this " +
        "is member/snap/db of an etcd that was stopped, add --skip-hash-check"
    )
  }
  const readRevision = (name: string): number => {
    const value = bolt.find(settings, name)?.value
    return value === undefined ? 0 : parseRevision(bolt.read({ ...value, length: Math.min(value.length, 32) }))
  }
  const count = (name: string): number => {
    const bucket = bolt.findBucket(name)
    return bucket === null ? 0 : Array.from(bolt.elements(bucket), () => null).length
  }
  const compacted = Math.max(readRevision("finishedCompactRev"), readRevision("scheduledCompactRev"))
  const { hasBothPages } = meta
  return { bolt, records, compacted, users: count("authUsers"), roles: count("authRoles"), hasBothPages }
}

function* checkHash(descriptor: number, length: number): Generator<void, void> {
  const hash = createHash("sha256")
  for (let at = 0; at < length; at += pieceBytes) {
    hash.update(readAt(descriptor, at, Math.min(pieceBytes, length - at)))
    yield
  }
  if (!hash.digest().equals(readAt(descriptor, length, hashBytes))) throw damaged("its SHA-256 is wrong")
}
