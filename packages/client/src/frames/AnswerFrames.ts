/**
 * The bodies of the frames that end a call.
 *
 *     Found    get: revision f64, createRevision f64, modRevision f64, version f64, consistency u8, flags u8,
 *              flag 1: lease f64, flag 2: ttl f64, flag 4: expiresInMs f64, the value up to the end of the frame
 *     Written  set or delete without `previous`: revision f64, created or deleted u8
 *     Result   any other result (Values.ts)
 *     Absent   KeyNotFound of a get: revision f64, consistency u8
 *     Differs  CompareFailed: revision f64, the current entry or null (Values.ts)
 *     Failure  any other error, as the problem document that HTTP has
 */
import {
  answered,
  CompareFailed,
  type Consistency,
  type DeleteResult,
  type Entry,
  type Key,
  KeyNotFound,
  type LeaseId,
  type ReadEntry,
  type Revision,
  type ServiceError,
  type SetResult
} from "@distkv/core/internal/contract"
import { errorOf, problemOf } from "../contract/Problem.ts"
import type { FrameRequest, RequestName } from "./CallFrames.ts"
import type { FrameReader } from "./FrameReader.ts"
import { FrameKind, MalformedFrame } from "./Frames.ts"
import type { Sender } from "./Sender.ts"
import { readValue, writeValue } from "./Values.ts"

const consistencies: ReadonlyArray<Consistency> = ["linearizable", "lease", "stale"]

const Flag = { Lease: 1, Ttl: 2, Expires: 4 } as const

const beginFound = (sender: Sender, id: number, entry: ReadEntry): void => {
  const { expiresInMs, leaseId, ttl } = entry
  const out = sender.begin(FrameKind.Found, id)
  out.f64(entry.revision)
  out.f64(entry.createRevision)
  out.f64(entry.modRevision)
  out.f64(entry.version)
  out.u8(consistencies.indexOf(entry.consistency))
  out.u8(
    (leaseId === null ? 0 : Flag.Lease) | (ttl === undefined ? 0 : Flag.Ttl) |
      (expiresInMs === undefined ? 0 : Flag.Expires)
  )
  if (leaseId !== null) out.f64(leaseId)
  if (ttl !== undefined) out.f64(ttl)
  if (expiresInMs !== undefined) out.f64(expiresInMs)
  out.raw(entry.value)
}

const readFound = (frame: FrameReader, key: Key): ReadEntry => {
  const revision = frame.f64() as Revision
  const createRevision = frame.f64() as Revision
  const modRevision = frame.f64() as Revision
  const version = frame.f64()
  const consistency = frame.oneOf(consistencies)
  const flags = frame.u8()
  const leaseId = (flags & Flag.Lease) === 0 ? null : frame.f64() as LeaseId
  const times = flags <= Flag.Lease ? null : {
    ...((flags & Flag.Ttl) !== 0 && { ttl: frame.f64() }),
    ...((flags & Flag.Expires) !== 0 && { expiresInMs: frame.f64() })
  }
  const value = frame.copy(frame.left)
  const entry = { key, value, createRevision, modRevision, version, leaseId, revision, consistency }
  return times === null ? entry : { ...entry, ...times }
}

/** Writes the frame of a result. The caller ends it. */
export const beginResult = (sender: Sender, id: number, name: RequestName, result: unknown): void => {
  if (name === "get") return beginFound(sender, id, result as ReadEntry)
  const written = result as SetResult & DeleteResult
  if ((name !== "set" && name !== "delete") || written.previous !== undefined) {
    return writeValue(sender.begin(FrameKind.Result, id), result)
  }
  const out = sender.begin(FrameKind.Written, id)
  out.f64(written.revision)
  out.u8(Number(name === "set" ? written.created : written.deleted))
}

export const readResult = (frame: FrameReader, { args, name }: FrameRequest): unknown => {
  const { kind } = frame
  if (kind === FrameKind.Found && name === "get") return readFound(frame, args[0] as Key)
  if (kind === FrameKind.Written && name === "set") return { revision: frame.f64(), created: frame.u8() === 1 }
  if (kind === FrameKind.Written && name === "delete") return { revision: frame.f64(), deleted: frame.u8() === 1 }
  if (kind === FrameKind.Result && name !== "get") return readValue(frame)
  throw new MalformedFrame("an answer does not fit its call")
}

const noValue = new Uint8Array(0)

/** Writes the frame of an error, in which a current value above `maxCurrentBytes` is empty. The caller ends it. */
export const beginError = (sender: Sender, id: number, error: ServiceError, maxCurrentBytes: number): void => {
  if (error._tag === "KeyNotFound") {
    const out = sender.begin(FrameKind.Absent, id)
    out.f64(error.revision)
    out.u8(consistencies.indexOf(error.consistency ?? "linearizable"))
  } else if (error._tag === "CompareFailed") {
    const { current, revision } = error
    const out = sender.begin(FrameKind.Differs, id)
    out.f64(revision)
    writeValue(
      out,
      current !== null && current.value.length > maxCurrentBytes ? { ...current, value: noValue } : current
    )
  } else sender.begin(FrameKind.Failure, id).utf8(problemOf(error).body)
}

export const isError = (kind: number): boolean =>
  kind === FrameKind.Absent || kind === FrameKind.Differs || kind === FrameKind.Failure

const makeError = (make: () => ServiceError): ServiceError => {
  try {
    return answered(make)
  } catch {
    throw new MalformedFrame("an error has invalid fields")
  }
}

/** Undefined if the node has hit a bug, or names an error that this version does not know. */
export const readError = (frame: FrameReader, { args }: FrameRequest): ServiceError | undefined => {
  if (frame.kind === FrameKind.Failure) return errorOf(frame.utf8(frame.left))
  const revision = frame.f64() as Revision
  if (frame.kind === FrameKind.Absent) {
    const consistency = frame.oneOf(consistencies)
    return makeError(() => new KeyNotFound({ key: args[0] as string, revision, consistency }))
  }
  const current = readValue(frame) as Entry | null
  return makeError(() => new CompareFailed({ current, revision }))
}
