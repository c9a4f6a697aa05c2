/** Warnings about calls and options that are accepted, but are probably mistakes. */
import { Effect } from "effect"
import { findUnknownNames } from "../domain/calls/Capture.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"
import { isObject } from "./Checks.ts"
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

/** Warns of each field that `known` does not have. */
export const warnOfUnknownOptions = (path: string, given: unknown, known: object): Effect.Effect<void> =>
  Effect.suspend(() => {
    const names = Object.keys(known)
    return Effect.forEach(
      isObject(given) ? findUnknownNames(given, new Set(names)) : [],
      (name) => Effect.logWarning(`the unknown option ${path}.${name} is ignored; ${path} has: ${names.join(", ")}`),
      { discard: true }
    )
  })
