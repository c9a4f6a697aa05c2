/** Checks that the files of a data directory belong together. Each check throws `StorageFailed`. */
import { type Identity, logStart, StorageFailed } from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import type { MarkFile } from "./directory/MarkFile.ts"
import type { MetaRows } from "./lmdb/MetaRows.ts"
import type { LmdbState } from "./LmdbState.ts"
import type { LogBackend } from "./log/LogBackend.ts"

export interface OpenedDirectory {
  readonly directory: string
  readonly identity: Identity | null
  readonly mark: MarkFile
  readonly log: LogBackend
  readonly state: LmdbState
  readonly stateMeta: MetaRows
}

export const checkConsistencyUnsafe = (opened: OpenedDirectory): void => {
  const { identity } = opened
  if (identity === null) {
    checkUnused(opened)
    return
  }
  checkComplete(opened)
  checkOwners(opened, identity)
  checkMark(opened, identity)
  checkState(opened)
}

const refuse = (message: string): never => {
  throw new StorageFailed({ message })
}

/** Refuses data that cannot be trusted, so the node must be replaced. */
const distrust = (message: string): never => {
  throw untrustedData(message)
}

/**
 * Without an identity the directory may hold the remains of an interrupted first start, but nothing that was
 * acknowledged.
 */
const checkUnused = ({ directory, log, mark, state }: OpenedDirectory): void => {
  const { hardState, last } = log
  const promised = last > 0 || state.found !== null || (hardState !== null && hardState.term > 0)
  const marked = mark.mark !== null && (mark.mark.floor > 0 || mark.mark.hardState.term > 0)
  if (promised) distrust(`${directory} holds data, but identity.json is missing: restore that file if you have a copy`)
  if (marked) {
    refuse(
      `the mark ${mark.path} belongs to a node that has already taken part in a cluster, but ${directory} is empty: ` +
        "restore the directory, or move the mark away to start a new node"
    )
  }
}

const checkComplete = ({ directory, log }: OpenedDirectory): void => {
  if (log.hardState === null || !log.isOwned) {
    distrust(`${directory} has an identity, but its log has no term and vote: restore the log if you have a copy`)
  }
}

/** A state without an owner must be empty; it is rebuilt from the log. */
const checkOwners = ({ directory, log, state, stateMeta }: OpenedDirectory, identity: Identity): void => {
  log.checkOwnerUnsafe(identity)
  stateMeta.checkOwnerUnsafe(identity)
  if (state.found !== null && !state.isOwned) {
    distrust(`the state in ${directory} has no owner`)
  }
}

const checkMark = ({ directory, log, mark }: OpenedDirectory, identity: Identity): void => {
  const found = mark.mark
  const { hardState, last } = log
  if (found === null) {
    return distrust(
      `the mark ${mark.path} of ${directory} is missing, so the directory may be an older copy: put the mark back, ` +
        "or set the path of the mark file"
    )
  }
  if (found.incarnation !== identity.incarnation) {
    refuse(
      `the mark ${mark.path} belongs to another directory than ${directory}: set the path of this directory's mark file`
    )
  }
  const voted = found.hardState.votedFor
  const behind = hardState === null || hardState.term < found.hardState.term || last < found.floor ||
    (hardState.term === found.hardState.term && voted !== null && voted !== hardState.votedFor)
  if (behind) {
    distrust(
      `${directory} is behind its mark ${mark.path}: it has term ${hardState?.term}, vote ` +
        `${hardState?.votedFor}, last index ${last}; the mark has term ${found.hardState.term}, vote ${voted}, index ` +
        `${found.floor}. An older copy was restored, or the disk lost data that it had confirmed`
    )
  }
}

/**
 * The state is derived from the log, so it is never ahead of the log, and both agree on the term of the applied entry.
 * Only a snapshot that was just installed may be ahead: the log then restarts after it.
 */
const checkState = ({ directory, log, state }: OpenedDirectory): void => {
  const { base, last } = log
  const { index, term } = state.found?.applied ?? logStart
  if (log.termUnsafe(index) === term) return
  const { installed } = state
  if (index > base.index && installed !== null && installed.index === index && installed.term === term) return
  distrust(
    `the state in ${directory} has applied index ${index} of term ${term}, but the log (after index ${base.index}, ` +
      `up to ${last}) does not contain that entry: log and state are from different times`
  )
}
