/**
 * The write sessions of the replicated state machine (thesis §6.3). Each command of a session has a number, and a
 * command that is proposed several times is executed at most once: later copies get the answer of the first one.
 *
 * A client's session is issued by the store; when there are too many, a new one replaces another (`ClientSessions.ts`).
 * Each member has one session for the writes that it forwards, which ends when the member is removed or opens another
 * one.
 *
 * Invariants:
 * - for a session and sequence at most one command is executed, and none after a seal;
 * - sessions, their order of use and their results depend on the log alone;
 * - there are at most `clientSessions` clients' sessions with at most `clientResults` results each; a member's session
 *   has at most `memberResults`, normally as many as it has writes in progress.
 */
import type { SessionOwner } from "../../domain/Command.ts"
import type { NodeId } from "../../domain/Identity.ts"
import type { LogIndex, SessionId } from "../../domain/Position.ts"
import type { SessionRow } from "../../domain/SessionRow.ts"
import { ClientSessions } from "./ClientSessions.ts"
import type { RowTable } from "./RowTables.ts"
import { blockOf, encodeBlock, encodeHead, readSessionRow } from "./SessionRows.ts"
import { SessionWindow } from "./SessionWindow.ts"

/** The most clients' sessions that are open at once. */
export const clientSessions = 4096
/** The results that a client's session remembers: those of its last sequences. */
export const clientResults = 1024
/** The most results that a member's session remembers. */
export const memberResults = 65_536

export class Session {
  readonly id: SessionId
  readonly owner: SessionOwner | null
  readonly window: SessionWindow
  /** The credential that opened a client's session, if any. It is stored in `SessionOwners.ts`. */
  credential: string | null = null
  usedAt: LogIndex
  /** The range of sequences added since the last checkpoint. */
  changedFrom = Number.POSITIVE_INFINITY
  changedTo = 0
  isChanged = false
  /** The blocks in the last checkpoint, and the floor then. */
  storedFrom = 1
  storedTo = 0
  storedFloor = 0

  constructor(id: SessionId, owner: SessionOwner | null, usedAt: LogIndex) {
    this.id = id
    this.owner = owner
    this.usedAt = usedAt
    this.window = new SessionWindow(owner === null ? clientResults : memberResults)
  }
}

export class WriteSessions implements RowTable {
  private readonly all = new Map<SessionId, Session>()
  private readonly clients = new ClientSessions<Session>()
  private readonly members = new Map<NodeId, Session>()
  private changed: Array<Session> = []
  private ended: Array<Session> = []
  /** Consecutive writes mostly have the same session, that of a member. */
  private lastFound: Session | undefined

  get count(): number {
    return this.all.size
  }

  find(id: SessionId): Session | undefined {
    if (this.lastFound?.id !== id) this.lastFound = this.all.get(id)
    return this.lastFound
  }

  /** The session of a member, if it has opened one. */
  ofMember(member: NodeId): Session | undefined {
    return this.members.get(member)
  }

  /**
   * Opens a client's session by the entry at `index`. `isRevoked` is null until all members share the sessions between
   * credentials: then the least recently used one makes room. For `number`, see `sessionNumber`.
   */
  openClient(
    index: LogIndex,
    credential: string | null,
    isRevoked: ((credential: string) => boolean) | null,
    number: number = index
  ): SessionId {
    const { clients } = this
    if (clients.size >= clientSessions) {
      this.end(isRevoked === null ? clients.findOldest() : clients.findSurplus(credential, isRevoked))
    }
    const session = new Session(2 * number as SessionId, null, index)
    session.credential = credential
    return this.begin(session)
  }

  /** Opens a member's session by the entry at `index`, unless this run of the member has one. */
  openMember(index: LogIndex, owner: SessionOwner, number: number = index): SessionId {
    const present = this.members.get(owner.member)
    if (present?.owner?.run === owner.run) return present.id
    if (present !== undefined) this.end(present)
    return this.begin(new Session((2 * number + 1) as SessionId, owner, index))
  }

  /** Records that the entry at `index` names the session. */
  use(session: Session, index: LogIndex): void {
    session.usedAt = index
    this.change(session)
    if (session.owner === null) this.clients.touch(session)
  }

  /** Adds a result to a session that was just used. */
  add(session: Session, sequence: number, status: number, digest: number, revision: number, number: number): void {
    session.window.add(sequence, status, digest, revision, number)
    if (sequence < session.changedFrom) session.changedFrom = sequence
    if (sequence > session.changedTo) session.changedTo = sequence
  }

  /** Ends the sessions of removed members. */
  keepMembers(isMember: (id: NodeId) => boolean): void {
    for (const [member, session] of this.members) if (!isMember(member)) this.end(session)
  }

  /** The rows that have changed since the last call. */
  takeRows(): ReadonlyArray<SessionRow> {
    const rows: Array<SessionRow> = []
    for (const session of this.ended) {
      rows.push({ session: session.id, block: 0, bytes: null })
      removeBlocks(rows, session, session.storedFrom, session.storedTo)
    }
    for (const session of this.changed) if (this.all.get(session.id) === session) takeSession(rows, session)
    this.ended = []
    this.changed = []
    return rows
  }

  /** Takes a row of a store or snapshot; a session's head comes before its results. */
  load(row: Uint8Array): string | null {
    return readSessionRow(
      row,
      ({ floor, highest, owner, session, usedAt }) => {
        const loaded = new Session(session, owner, usedAt)
        loaded.window.raise(floor)
        loaded.window.highest = highest
        this.all.set(session, loaded)
      },
      (id) => this.all.get(id)?.window
    )
  }

  /** Takes the credential of a session whose head was loaded. The session may have ended. */
  loadCredential(id: SessionId, credential: string): void {
    const session = this.all.get(id)
    if (session !== undefined) session.credential = credential
  }

  /** All rows were taken. */
  loaded(): void {
    for (const session of [...this.all.values()].sort((a, b) => a.usedAt - b.usedAt)) {
      markStored(session)
      this.keep(session)
    }
  }

  private begin(session: Session): SessionId {
    this.keep(session)
    this.change(session)
    return session.id
  }

  private keep(session: Session): void {
    this.all.set(session.id, session)
    if (session.owner === null) this.clients.touch(session)
    else this.members.set(session.owner.member, session)
  }

  private end(session: Session): void {
    this.all.delete(session.id)
    if (session.owner === null) this.clients.delete(session)
    else this.members.delete(session.owner.member)
    this.lastFound = undefined
    this.ended.push(session)
  }

  private change(session: Session): void {
    if (session.isChanged) return
    session.isChanged = true
    this.changed.push(session)
  }
}

const takeSession = (rows: Array<SessionRow>, session: Session): void => {
  const { changedFrom, changedTo, id, owner, storedFloor, storedFrom, storedTo, usedAt, window } = session
  const { floor, highest } = window
  rows.push({ session: id, block: 0, bytes: encodeHead({ session: id, owner, usedAt, floor, highest }) })
  const floorBlock = blockOf(floor)
  removeBlocks(rows, session, storedFrom, Math.min(storedTo, floorBlock - 1))
  const first = Math.max(floorBlock, blockOf(Math.min(changedFrom, highest + 1)))
  const last = changedTo > 0 ? blockOf(changedTo) : 0
  // The block of the floor has lost rows, even if none was added to it.
  const hasLost = floor !== storedFloor && floorBlock <= storedTo
  if (hasLost && (floorBlock < first || floorBlock > last)) takeBlock(rows, session, floorBlock)
  for (let block = first; block <= last; block++) takeBlock(rows, session, block)
  markStored(session)
  session.isChanged = false
  session.changedFrom = Number.POSITIVE_INFINITY
  session.changedTo = 0
}

const takeBlock = (rows: Array<SessionRow>, { id, window }: Session, block: number): void => {
  rows.push({ session: id, block, bytes: encodeBlock(id, block, window) })
}

const removeBlocks = (rows: Array<SessionRow>, { id }: Session, from: number, to: number): void => {
  for (let block = from; block <= to; block++) rows.push({ session: id, block, bytes: null })
}

const markStored = (session: Session): void => {
  session.storedFloor = session.window.floor
  session.storedFrom = blockOf(session.window.floor)
  session.storedTo = blockOf(session.window.highest)
}
