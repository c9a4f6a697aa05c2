/**
 * The clients' sessions in their order of use, and the choice of the one that ends when a new one needs room.
 *
 * Sessions never time out, so the table of a cluster in use is full. Each credential may fill all free room, but takes
 * room only from a credential that has more sessions than itself. All sessions without a credential count as one.
 *
 * Invariant: the choice depends only on the sessions' rows, not on the order in which they were added or loaded.
 */
import type { LogIndex, SessionId } from "../../domain/Position.ts"

interface ClientSession {
  readonly id: SessionId
  readonly credential: string | null
  readonly usedAt: LogIndex
}

/** The sessions of one credential, as a source of room. */
interface Candidate<S> {
  readonly weight: number
  readonly sessions: ReadonlySet<S>
}

export class ClientSessions<S extends ClientSession> {
  /** All sets have the least recently used session first. */
  private readonly all = new Set<S>()
  private readonly byCredential = new Map<string | null, Set<S>>()
  private newest: S | null = null

  get size(): number {
    return this.all.size
  }

  /** Adds a session, or makes it the most recently used one. */
  touch(session: S): void {
    // A busy client sends its writes in batches.
    if (session === this.newest) return
    this.newest = session
    const own = this.byCredential.get(session.credential) ?? new Set()
    if (own.size === 0) this.byCredential.set(session.credential, own)
    own.delete(session)
    own.add(session)
    this.all.delete(session)
    this.all.add(session)
  }

  delete(session: S): void {
    if (session === this.newest) this.newest = null
    const own = this.byCredential.get(session.credential)
    own?.delete(session)
    if (own?.size === 0) this.byCredential.delete(session.credential)
    this.all.delete(session)
  }

  /** The least recently used session of all. There must be one. */
  findOldest(): S {
    return first(this.all)
  }

  /**
   * The least recently used session of a revoked credential, or else of the credential that has the most once `opener`
   * has its new one. There must be a session.
   */
  findSurplus(opener: string | null, isRevoked: (credential: string) => boolean): S {
    let best: Candidate<S> | null = null
    for (const [credential, sessions] of this.byCredential) {
      const weight = credential !== null && isRevoked(credential)
        ? Number.POSITIVE_INFINITY
        // The half decides a tie against the opener.
        : sessions.size + (credential === opener ? 1.5 : 0)
      if (best === null || weight > best.weight || (weight === best.weight && isOlder(sessions, best.sessions))) {
        best = { weight, sessions }
      }
    }
    return first(best!.sessions)
  }
}

const first = <S>(sessions: ReadonlySet<S>): S => sessions.values().next().value!

const isOlder = (these: ReadonlySet<ClientSession>, those: ReadonlySet<ClientSession>): boolean => {
  const [a, b] = [first(these), first(those)]
  return (a.usedAt - b.usedAt || a.id - b.id) < 0
}
