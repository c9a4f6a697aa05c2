/**
 * A store for express-session and `@fastify/session`. The former touches a session at every request, and each write
 * stays in the history. So touches write nothing while a session would end only a little early.
 */
import type { DistKv } from "../api/DistKv.ts"
import type { Duration, Entry } from "../api/Keys.ts"
import { checkOptions, invalid, readDuration, takeStore, toTtl } from "./Checks.ts"
import { clearPrefix, decodeExpiring, encodeExpiring, type Expiring } from "./Expiring.ts"
import { toKeyPart } from "./Keys.ts"
import type { AdapterStore } from "./Opening.ts"
import { findSurroundings } from "./Surroundings.ts"

/** The options of `sessionStore`. */
export interface SessionStoreOptions {
  /** Default: `session/`. */
  readonly prefix?: string | undefined
  /** How long an unused session lives if its cookie has no `maxAge`. Default: 1 day. */
  readonly ttl?: Exclude<Duration, number> | undefined
}

interface Session {
  readonly cookie?: { readonly originalMaxAge?: number | false | null; readonly expires?: Date | string | false | null }
  readonly __fastifySessionMetadata?: { readonly generation?: string }
}

type Change = ReturnType<typeof encodeExpiring> | null

type Callback<A> = (error: Error | null, result?: A) => void

/** A session ends early by at most this share of its life, and this time. */
const slack = { share: 0.01, ms: 60_000 }

/** `expires` is that of the last save, and may have passed although the session was used since. */
const readLife = ({ cookie }: Session): number | undefined => {
  if (typeof cookie?.originalMaxAge === "number") return Math.min(cookie.originalMaxAge, Number.MAX_VALUE)
  return cookie?.expires ? new Date(cookie.expires).getTime() - Date.now() : undefined
}

/** A life that has become shorter is written too. */
const needsWrite = ({ deadline }: Expiring, lifeMs: number, now: number): boolean => {
  const usedMs = toTtl(lifeMs) - (deadline - now)
  return usedMs < 0 || usedMs > Math.min(lifeMs * slack.share, slack.ms)
}

/** Returns the change that replaces a session of this generation. Its result is false if there is no such session. */
const replaceGeneration =
  (id: string, generation: string, next: Change, now: () => number) => (entry: Entry | null): [boolean, Change] => {
    const current = decodeExpiring(entry, now())?.value as Session | undefined
    const matches = current !== undefined && (current.__fastifySessionMetadata?.generation ?? id) === generation
    return [matches, matches ? next : null]
  }

const makeCalls = (kv: AdapterStore, prefix: string, ttlMs: number): object => {
  const { now, warn } = findSurroundings(kv)
  const locate = (id: string): string => prefix + toKeyPart(id)
  const get = async (id: string): Promise<unknown> => decodeExpiring(await kv.get(locate(id)), now())?.value ?? null
  const destroy = async (id: string): Promise<void> => void await kv.delete(locate(id))

  const set = async (id: string, session: Session): Promise<void> => {
    const lifeMs = readLife(session) ?? ttlMs
    if (lifeMs <= 0) return await destroy(id)
    const { ttl, value } = encodeExpiring(id, session, lifeMs, now())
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
      return [null, encodeExpiring(id, stored.value, lifeMs, now())]
    })
  }

  const compareAndSet = async (id: string, generation: string, session: Session): Promise<void> => {
    const next = encodeExpiring(id, session, readLife(session) ?? ttlMs, now())
    const { result: isSaved } = await kv.modify(locate(id), replaceGeneration(id, generation, next, now))
    if (isSaved) return
    throw Object.assign(new Error("the session has ended, or another request has regenerated it"), { code: "ENOENT" })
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
    compareAndSet: (id: string, generation: string, session: Session, done?: Callback<void>) =>
      callBack(compareAndSet(id, generation, session), done),
    destroy: (id: string, done?: Callback<void>) => callBack(destroy(id), done),
    all: (done?: Callback<unknown>) => callBack(mapAll(({ key, value }) => ({ ...value!, id: key })), done),
    length: (done?: Callback<number>) => callBack(mapAll(() => null).then(({ length }) => length), done),
    clear: (done?: Callback<void>) => callBack(clearPrefix(kv, prefix).then(() => undefined), done)
  }
}

/** A store for `@fastify/session`: `app.register(session, { store: sessionStore(kv, session), secret })`. */
export function sessionStore<Store extends { readonly compareAndSet: unknown }>(
  kv: DistKv | PromiseLike<DistKv>,
  session: { readonly Store: Store },
  options?: SessionStoreOptions
): Store
/** A store for express-session: `session({ store: sessionStore(kv, session), secret })`. */
export function sessionStore<Store extends object>(
  kv: DistKv | PromiseLike<DistKv>,
  session: { readonly Store: abstract new() => Store },
  options?: SessionStoreOptions
): Store & Required<Store>
export function sessionStore(
  given: DistKv | PromiseLike<DistKv>,
  session?: { readonly Store: unknown },
  options: SessionStoreOptions = {}
): object {
  const kv = takeStore("sessionStore", given)
  checkOptions("sessionStore", options, ["ttl"])
  const Base = session?.Store
  if (typeof Base !== "function") {
    throw invalid("sessionStore needs the module express-session or @fastify/session as its second argument")
  }
  const { prefix = "session/", ttl = "1d" } = options
  if (typeof ttl === "number") {
    const unit = `${Number(ttl)}s`
    throw invalid(
      `the ttl of sessionStore needs a unit. connect-redis counts seconds, so for its value write "${unit}"`
    )
  }
  const calls = makeCalls(kv, prefix, readDuration("ttl", ttl))
  return Object.assign(Reflect.construct(Base, []), calls)
}
