/** One of the three processes that make the calls of a row. In an embedded row, it is also a node. */
import type * as Promises from "@distkv/promises"
import { createRequire } from "node:module"
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises"
import { inspect } from "node:util"
import type { CountRequest } from "../clusters/Protocol.ts"
import { bursts, holdLock, loads, prefixes, type Way } from "./Loads.ts"
import { type Call, connectEtcd, connectHttp } from "./Protocols.ts"

export interface Assignment {
  readonly way: Way
  readonly load: string
  /** The folder in which distkv is installed. */
  readonly project: string
  /** HTTP and gRPC use only the first. */
  readonly endpoints: ReadonlyArray<string>
  readonly node?: Promises.NodeOptions
}

/** The attempts of one stage. */
export interface Tally {
  sent: number
  /** Those that succeeded in time. */
  good: number
  goodMs: number
  /** Those whose outcome is unknown, which includes writes whose error does not tell. */
  unknown: number
  /** Those that have not ended. */
  pending: number
  /** By code. `late` counts successes after the deadline. */
  readonly errors: Record<string, number>
}

const { endpoints, load: name, node, project, way } = JSON.parse(process.argv[2]!) as Assignment
/** The default deadline, and a second for the answer's way. */
const inTimeMs = 6000
/** Each request needs a connection. Arrivals beyond this are left out, and do not count as offered. */
const maxPending = way === "http" ? 4000 : Infinity
/** A process that is behind its schedule still has to read answers, and to run its node. */
const maxCallsPerTurn = way === "embedded" ? 50 : 500

const loadPackage = (): typeof Promises => createRequire(`${project}/`)("distkv/promises")
const kv = node !== undefined
  ? await loadPackage().open(node)
  : way === "client"
  ? await loadPackage().connect({ endpoints, signals: false })
  : undefined
const isHeld = kv && await holdLock(kv)
const load = loads[name]
const call: Call = kv === undefined
  ? (way === "http" ? connectHttp(endpoints[0]!) : connectEtcd(endpoints[0]!).calls)[name]!
  : (key) => load!.call(kv, key)

const makeTally = (): Tally => ({ sent: 0, good: 0, goodMs: 0, unknown: 0, pending: 0, errors: {} })
/** The key of each write that succeeded, and of each one that may have. */
const writes: Record<"applied" | "unknown", Array<string>> = { applied: [], unknown: [] }
let arrivals = makeTally()
let attempts = 0
let isRetrying = false

/** Resolves with true if the call succeeded. */
const attempt = async (tally: Tally, make: Call, limitMs: number): Promise<boolean> => {
  const key = load?.chooseKey?.() ?? `${prefixes.written}${process.pid}-${attempts++}`
  const began = performance.now()
  tally.sent++
  try {
    await make(key)
  } catch (error) {
    const { applied, code = String(error) } = error as Partial<Promises.DistKvError>
    tally.errors[code] = (tally.errors[code] ?? 0) + 1
    if (applied === "unknown" || (applied === undefined && load?.countWrites)) tally.unknown++
    if (load?.countWrites && applied !== "no") writes.unknown.push(key)
    return false
  }
  if (load?.countWrites) writes.applied.push(key)
  const ms = performance.now() - began
  if (ms > limitMs) tally.errors["late"] = (tally.errors["late"] ?? 0) + 1
  else {
    tally.good++
    tally.goodMs += ms
  }
  return true
}

const perform = async (tally: Tally, make: Call = call, limitMs: number = inTimeMs): Promise<void> => {
  tally.pending++
  while (!await attempt(tally, make, limitMs)) {
    await nextTurn()
    if (!isRetrying) break
  }
  tally.pending--
}

/** Begins calls at even intervals. Returns the rates of the second half, when the queues have filled. */
const offer = async (perSecond: number, ms: number): Promise<Record<"offered" | "goodput" | "pending", number>> => {
  const [began, phase] = [performance.now(), Math.random()]
  let half = { ...arrivals, at: 0 }
  for (let made = 0, at = 0; at < ms; at = performance.now() - began) {
    if (at <= ms / 2) half = { ...arrivals, at }
    const due = Math.min(maxCallsPerTurn, Math.floor(perSecond * at / 1000 + phase) - made)
    for (let i = 0; i < due && arrivals.pending < maxPending; i++) void perform(arrivals)
    made += due
    await (due === maxCallsPerTurn ? nextTurn() : sleep(Math.max(5, Math.min(50, 1000 / perSecond))))
  }
  const seconds = (performance.now() - began - half.at) / 1000
  const { good, pending, sent } = arrivals
  return { offered: (sent - half.sent) / seconds, goodput: (good - half.good) / seconds, pending }
}

const steps = {
  offer,
  ready: async (): Promise<string | null> => kv?.url ?? null,
  /** Each caller waits for its answer before its next call. */
  measure: async (callers: number, ms: number): Promise<Tally & { readonly ms: number }> => {
    const [tally, began] = [makeTally(), performance.now()]
    await Promise.all(Array.from({ length: callers }, async () => {
      while (performance.now() < began + ms) await perform(tally)
    }))
    return { ...tally, ms: performance.now() - began }
  },
  retry: async (): Promise<void> => {
    isRetrying = true
  },
  /** Ends the retries, and waits for the calls that `offer` has begun. */
  settle: async (_: number, ms: number): Promise<Tally> => {
    const [tally, end] = [arrivals, performance.now() + ms]
    arrivals = makeTally()
    isRetrying = false
    while (tally.pending > 0 && performance.now() < end) await sleep(50)
    return tally
  },
  burst: async (index: number): Promise<Tally> => {
    const [tally, burst] = [makeTally(), bursts[index]!]
    await Promise.all(
      Array.from({ length: burst.count }, () => perform(tally, (key) => burst.call(kv!, key), Infinity))
    )
    return tally
  },
  listWrites: async (): Promise<typeof writes> => writes,
  hasLostLock: async (): Promise<boolean> => await isHeld?.() === false
}

export type Steps = typeof steps

process.on("message", ({ amount, ask, ms }: CountRequest) => {
  steps[ask as keyof Steps](amount, ms).then(
    (result) => process.send?.({ answer: "result", result }),
    (error: unknown) => process.send?.({ answer: "failed", message: inspect(error) })
  )
})
process.once("disconnect", () => process.exit())
