/** Warnings about calls that are accepted, but are probably mistakes. */
import { Effect } from "effect"
import { monotonicMs } from "../domain/Milliseconds.ts"
import { identifyStore } from "./StoreIdentity.ts"

const quietMs = 10_000
const mostWarnings = 3

const bursts = new WeakMap<object, Map<string, { readonly since: number; count: number }>>()

/** For a warning that thousands of calls may have at once. Beyond a few of one topic, they are logged as debug. */
export const warnSparingly = (kv: object, topic: string, message: string): Effect.Effect<void> =>
  Effect.clockWith((clock) => {
    const [store, now] = [identifyStore(kv), monotonicMs(clock)]
    let topics = bursts.get(store)
    if (topics === undefined) bursts.set(store, topics = new Map())
    let burst = topics.get(topic)
    if (burst === undefined || now - burst.since >= quietMs) topics.set(topic, burst = { since: now, count: 0 })
    if (++burst.count > mostWarnings) return Effect.logDebug(message)
    const note = ` (for up to ${quietMs / 1000} s, further warnings of this kind are logged at the level debug)`
    return Effect.logWarning(burst.count === mostWarnings ? message + note : message)
  })
