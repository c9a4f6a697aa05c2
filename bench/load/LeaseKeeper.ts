/** Leases that are kept alive at a third of their time to live, by this process over HTTP or by etcd's Go client. */
import { end, spawnChild } from "@distkv/harness"
import { createInterface } from "node:readline"
import { setTimeout as sleep } from "node:timers/promises"

/** Leases that are granted evenly over a third of their time to live, so that the keep-alives are spread as well. */
export interface Leases {
  readonly count: number
  readonly ttlSeconds: number
}

/** The numbers of successful keep-alives, and of those that failed or found the lease expired. */
export interface Kept {
  readonly operations: number
  readonly errors: number
}

export interface Keeper {
  readonly kept: () => Promise<Kept>
  /** Revokes the leases. */
  readonly end: () => Promise<void>
}

/** The lease API of a server. */
export interface LeaseServer {
  readonly grant: (ttlSeconds: number) => Promise<string>
  /** Returns the number of leases that are still alive. */
  readonly keepAlive: (ids: ReadonlyArray<string>) => Promise<number>
  readonly revoke: (id: string) => Promise<void>
}

interface Held {
  readonly id: string
  /** The time of the next keep-alive, on the monotonic clock. */
  due: number
}

/** The maximum number of leases in one request to distkv. */
const maxPerRequest = 4096

/** The number of concurrent grants or revocations. */
const callers = 64

const concurrently = (work: () => Promise<void>) => Promise.all(Array.from({ length: callers }, work))

const revokeAll = async (server: LeaseServer, held: ReadonlyArray<Held>): Promise<void> => {
  const left = held.values()
  await concurrently(async () => {
    for (const { id } of left) await server.revoke(id)
  })
}

/**
 * Resolves once all leases are granted. Every `everyMs`, the due leases are kept alive: with one call if `together`,
 * otherwise with one call each.
 */
export const keepOverHttp = async (
  server: LeaseServer,
  { count, ttlSeconds }: Leases,
  { everyMs, together }: { readonly everyMs: number; readonly together: boolean }
): Promise<Keeper> => {
  const thirdMs = ttlSeconds * 1000 / 3
  const held: Array<Held> = []
  const calls = new Set<Promise<void>>()
  let [operations, errors] = [0, 0]
  const keep = async (ids: ReadonlyArray<string>) => {
    const kept = await server.keepAlive(ids).catch((error: unknown) => {
      console.error(`a keep-alive failed: ${String(error)}`)
      return 0
    })
    operations += kept
    errors += ids.length - kept
  }
  const call = (ids: ReadonlyArray<string>) => {
    const called = keep(ids).finally(() => calls.delete(called))
    calls.add(called)
  }
  const timer = setInterval(() => {
    const now = performance.now()
    const due = held.filter((lease) => lease.due <= now).slice(0, maxPerRequest)
    for (const lease of due) lease.due = now + thirdMs
    const ids = due.map(({ id }) => id)
    if (together && ids.length > 0) call(ids)
    if (!together) ids.forEach((id) => call([id]))
  }, everyMs)
  const began = performance.now()
  let next = 0
  const granter = async () => {
    while (next < count) {
      const at = began + next++ * thirdMs / count
      await sleep(Math.max(0, at - performance.now()))
      const id = await server.grant(ttlSeconds)
      held.push({ id, due: performance.now() + thirdMs })
    }
  }
  try {
    await concurrently(granter)
  } catch (error) {
    clearInterval(timer)
    throw error
  }
  return {
    kept: () => Promise.resolve({ operations, errors }),
    end: async () => {
      clearInterval(timer)
      await Promise.all(calls)
      await revokeAll(server, held)
    }
  }
}

/** The same with etcd's Go client. The load generator answers each input line with its counts. */
export const keepByGo = async (
  generator: string,
  endpoint: string,
  { count, ttlSeconds }: Leases
): Promise<Keeper> => {
  const child = spawnChild([generator, `-endpoints=${endpoint}`, `-leases=${count}`, `-ttl=${ttlSeconds}`], {
    stdio: ["pipe", "pipe", "inherit"]
  })
  if (child.stdin === null || child.stdout === null) throw new Error("the load generator has no pipes")
  const { stdin, stdout } = child
  const lines = createInterface({ input: stdout })[Symbol.asyncIterator]()
  const kept = async (): Promise<Kept> => {
    stdin.write("\n")
    const { done, value } = await lines.next()
    if (done === true) throw new Error("the load generator has ended")
    return JSON.parse(value) as Kept
  }
  await kept() // answers once all are granted
  return {
    kept,
    end: async () => {
      stdin.end()
      await lines.next() // ends once all are revoked
      await end(child)
    }
  }
}
