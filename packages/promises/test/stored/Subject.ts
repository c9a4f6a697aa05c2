/**
 * A subject is one kind of stored thing: how a release writes it, and how today's code must find it.
 *
 * Subjects also run on the code of the release that is recorded. So they import only what their first release has, and
 * ask `has` before they use anything later.
 */
import type { DistKv } from "@distkv/core"
import type * as Promises from "@distkv/promises"
import { Effect } from "effect"
import { setTimeout as sleep } from "node:timers/promises"

/** Where a killed node has the data: in its checkpoint, or only in its log. */
export type Part = "state" | "log"
export const parts: ReadonlyArray<Part> = ["state", "log"]

/** A running node. */
export interface Site {
  readonly kv: DistKv["Service"]
  /** Runs an effect with the node's service. */
  readonly run: <A>(effect: Effect.Effect<A, unknown, DistKv>) => Promise<A>
  /** Returns the client of the Promise API, which is always the same. */
  readonly connect: () => Promise<Promises.DistKv>
  readonly url: string
  /** True if the data was begun by this release or a later one. */
  readonly has: (release: string) => boolean
}

export interface Subject {
  /** Called for each part, in a process of its own, which is then killed. */
  readonly write: (site: Site, part: Part) => Promise<void>
  /** Called for each part. A restore leaves out leases with their keys, write sessions and the history. */
  readonly check: (site: Site & { readonly isRestored: boolean }, part: Part) => Promise<void>
}

/** The longest time to live. Nothing that has it ends before the tests do, even if the time since counts. */
export const farMs: number = 3650 * 86_400_000

export const isAtLeast = (release: string, other: string): boolean =>
  release.localeCompare(other, "en", { numeric: true }) >= 0

export const toText = (value: Uint8Array): string => Buffer.from(value).toString()

export const readText = async ({ kv }: Site, key: string): Promise<string> =>
  toText((await Effect.runPromise(kv.get(key))).value)

/** The keys below a prefix, without it. */
export const listNames = async ({ kv }: Site, prefix: string): Promise<Array<string>> =>
  (await Effect.runPromise(kv.list({ prefix, limit: 1000 }))).entries.map(({ key }) => key.slice(prefix.length))

/** Ends the leases of the keys below a prefix, as their time would after their process was killed. */
export const endLeases = async ({ kv, run }: Site, prefix: string): Promise<void> => {
  const { entries } = await run(kv.list({ prefix }))
  for (const id of new Set(entries.flatMap(({ leaseId }) => leaseId ?? []))) await run(kv.leases.revoke(id))
}

/** The harness has such a function too, but not in each release. */
export const waitFor = async (what: string, holds: () => Promise<boolean> | boolean): Promise<void> => {
  for (const deadline = performance.now() + 90_000; !await holds(); await sleep(20)) {
    if (performance.now() > deadline) throw new Error(`not within 90 s: ${what}`)
  }
}
