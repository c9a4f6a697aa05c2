/** Stores and servers for the tests of adapters. */
import { once } from "node:events"
import type { Server } from "node:http"
import type { AddressInfo } from "node:net"
import { onTestFinished, vi } from "vitest"
import { type DistKv, type MemoryDistKv, open } from "../../src/index.ts"

export const hour = 3_600_000

/** On a busy machine, limiters must not give up. */
export const patient = { timeout: "60s" } as const

export const openMemory = async (warnings: Array<string> = []): Promise<MemoryDistKv> => {
  const kv = await open({ memory: true, logLevel: "warn", log: ({ message }) => void warnings.push(message) })
  onTestFinished(() => kv.close())
  return kv
}

/** The same store, with some calls replaced. */
export const replaceCalls = (kv: DistKv, calls: Partial<DistKv>): DistKv => Object.assign(Object.create(kv), calls)

/** A store whose keys never expire, as if their ttl ended very late. */
export const withoutExpiry = (kv: DistKv): DistKv => replaceCalls(kv, { set: (key, value) => kv.set(key, value) })

/** Returns the server's URL. */
export const listen = async (server: Server): Promise<string> => {
  await once(server.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

export const readRevision = async (kv: DistKv): Promise<number> => (await kv.list({ limit: 1 })).revision

export const listKeys = async (kv: DistKv): Promise<Array<string>> => (await kv.list()).entries.map(({ key }) => key)

export const waitFor = (check: () => unknown): Promise<unknown> => vi.waitFor(check, { timeout: 60_000, interval: 5 })
