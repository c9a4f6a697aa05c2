/**
 * A store for express-session. It touches a session at every request, and each write stays in the history. So a write
 * adds a tenth to the session's life, and touches write nothing until that tenth is used up.
 */
import type { DistKv } from "../api/DistKv.ts"
import type { Duration } from "../api/Keys.ts"
import { checkArguments, invalid, readDuration, toTtl } from "./Checks.ts"
import { clearPrefix, decodeExpiring, encodeExpiring, type Expiring } from "./Expiring.ts"
import { toKeyPart } from "./Keys.ts"
import { findSurroundings } from "./Surroundings.ts"

/** The options of `sessionStore`. */
export interface SessionStoreOptions {
  /** Default: `session/`. */
  readonly prefix?: string | undefined
  /** How long an unused session lives if its cookie has no `maxAge`. Default: 1 day. */
  readonly ttl?: Duration | undefined
}

interface Session {
  readonly cookie?: { readonly originalMaxAge?: number | false | null; readonly expires?: Date | string | false | null }
}

type Callback<A> = (error: Error | null, result?: A) => void

const spare = 0.1

/** `expires` is that of the last save, and may have passed although the session was used since. */
const readLife = ({ cookie }: Session): number | undefined => {
  if (typeof cookie?.originalMaxAge === "number") return cookie.originalMaxAge
  return cookie?.expires ? new Date(cookie.expires).getTime() - Date.now() : undefined
}

/** A life that has become shorter is written too. The second tenth allows for clocks that differ. */
const needsWrite = ({ deadline }: Expiring, lifeMs: number, now: number): boolean => {
  const usedMs = toTtl(lifeMs * (1 + spare)) - (deadline - now)
  return Math.abs(usedMs) > lifeMs * spare
}

const makeCalls = (kv: DistKv, prefix: string, ttlMs: number): object => {
  const { now, warn } = findSurroundings(kv)
  const locate = (id: string): string => prefix + toKeyPart(id)
  const get = async (id: string): Promise<unknown> => decodeExpiring(await kv.get(locate(id)), now())?.value ?? null
  const destroy = async (id: string): Promise<void> => void await kv.delete(locate(id))

  const set = async (id: string, session: Session): Promise<void> => {
    const lifeMs = readLife(session) ?? ttlMs
    if (lifeMs <= 0) return await destroy(id)
    const { ttl, value } = encodeExpiring(id, session, lifeMs * (1 + spare), now())
    await kv.set(locate(id), value, { ttl })
  }

  const touch = async (id: string, session: Session): Promise<void> => {
    const lifeMs = readLife(session) ?? ttlMs
    if (lifeMs <= 0) return await destroy(id)
    const local = decodeExpiring(await kv.get(locate(id), { consistency: "stale" }), now())
    if (local !== null && !needsWrite(local, lifeMs, now())) return
    // Another request may have changed or destroyed the session, so only what is stored is written again.
    await kv.modify(locate(id), (entry) => {
      const stored = decodeExpiring(entry, now())
      if (stored === null || !needsWrite(stored, lifeMs, now())) return [null, null]
      return [null, encodeExpiring(id, stored.value, lifeMs * (1 + spare), now())]
    })
  }

  const mapAll = async <A>(f: (found: Expiring) => A): Promise<Array<A>> => {
    const results: Array<A> = []
    for await (const entry of kv.entries({ prefix })) {
      const found = decodeExpiring(entry, now())
      if (found !== null) results.push(f(found))
    }
    return results
  }

  /** `request.session.destroy()` may come without a callback. */
  const callBack = <A>(result: Promise<A>, done: Callback<A> | undefined): void =>
    void result.then((value) => done?.(null, value), done ?? ((error) => warn(`a session may be unchanged: ${error}`)))

  return {
    get: (id: string, done?: Callback<unknown>) => callBack(get(id), done),
    set: (id: string, session: Session, done?: Callback<void>) => callBack(set(id, session), done),
    touch: (id: string, session: Session, done?: Callback<void>) => callBack(touch(id, session), done),
    destroy: (id: string, done?: Callback<void>) => callBack(destroy(id), done),
    all: (done?: Callback<unknown>) => callBack(mapAll(({ key, value }) => ({ ...value!, id: key })), done),
    length: (done?: Callback<number>) => callBack(mapAll(() => null).then(({ length }) => length), done),
    clear: (done?: Callback<void>) => callBack(clearPrefix(kv, prefix).then(() => undefined), done)
  }
}

/** A store for express-session: `session({ store: sessionStore(kv, session), secret })`. */
export const sessionStore = <Store extends object>(
  kv: DistKv,
  session: { readonly Store: abstract new() => Store },
  options: SessionStoreOptions = {}
): Store & Required<Store> => {
  checkArguments("sessionStore", kv, options, ["ttl"])
  const Base = (session as Partial<typeof session> | undefined)?.Store
  if (typeof Base !== "function") throw invalid("sessionStore needs the module express-session as its second argument")
  const { prefix = "session/", ttl = "1d" } = options
  return Object.assign(Reflect.construct(Base, []), makeCalls(kv, prefix, readDuration("ttl", ttl)))
}
