/**
 * The calls of a service whose node may be replaced, which wait for the new node (`Replacement.ts`). Each member is
 * written out, so that a new call does not compile without its line.
 */
import { Effect, Exit, Stream } from "effect"
import type { Done } from "../../DirectCalls.ts"
import type { CallOptions, DistKv, Recipes } from "../../DistKv.ts"
import { type InvalidRequest, type NoLeader, Shutdown } from "../../DistKvError.ts"
import { capture, captureValue } from "../../domain/calls/Capture.ts"
import { maxCallMs } from "../../domain/PeerMessage.ts"
import { isObject } from "../../requests/Checks.ts"
import { type Callbacks, type Cancel, inFiber, type Run } from "./Callbacks.ts"
import type { Call, Failure, Replacement } from "./Replacement.ts"

type Calls = Omit<DistKv["Service"], keyof Recipes>
type Options = CallOptions | undefined
type Late = InvalidRequest | NoLeader

/** Options that are no object stay, for the node to refuse. */
const withTimeout = <O extends Options>(options: O, timeout: number): O =>
  options === undefined || isObject(options) ? { ...options, timeout } : options

/** Makes the call on the next node, and again if that one is replaced too. */
const resume = <O extends Options, A, E extends Failure, R>(
  replacement: Replacement,
  call: Call,
  options: O,
  make: (options: O) => Effect.Effect<A, E, R>
): Effect.Effect<A, E | Late, R> =>
  Effect.flatMap(replacement.wait(call), (left) =>
    Effect.catch(
      make(withTimeout(options, left)),
      (error) => replacement.passOn(call, error) ? resume(replacement, call, options, make) : Effect.fail(error)
    ))

const makeWrappers = (replacement: Replacement) => {
  const repeated = <O extends Options, A, E extends Failure, R>(
    options: O,
    make: (options: O) => Effect.Effect<A, E, R>,
    needsCluster = true
  ): Effect.Effect<A, E | Late, R> => {
    const first = make(options)
    return Effect.suspend(() => {
      const call = replacement.begin(options?.timeout, needsCluster)
      if (replacement.mustWait(call)) return resume(replacement, call, options, make)
      return Effect.catch(
        first,
        (error) => replacement.passOn(call, error) ? resume(replacement, call, options, make) : Effect.fail(error)
      )
    })
  }

  /** A change of the cluster has several steps, so no error shows that it had no effect. */
  const once = <O extends Options, A, E>(options: O, make: (options: O) => Effect.Effect<A, E>, needsCluster = true) =>
    Effect.suspend((): Effect.Effect<A, E | Late> => {
      const call = replacement.begin(options?.timeout, needsCluster)
      if (!replacement.mustWait(call)) return make(options)
      return Effect.flatMap(replacement.wait(call), (left) => make(withTimeout(options, left)))
    })

  /** These have no timeout, and wait only for the start: the state of a new node tells what it waits for. */
  const report = <A>(read: Effect.Effect<A, Shutdown>): Effect.Effect<A, Shutdown> =>
    Effect.mapError(
      repeated({ timeout: maxCallMs }, () => read, false),
      (error) => error._tag === "Shutdown" ? error : new Shutdown({ detail: error.message })
    )

  /** A stream that has delivered something ends with its node. */
  const streamed = <A, E extends Failure>(options: Options, stream: Stream.Stream<A, E>): Stream.Stream<A, E | Late> =>
    Stream.suspend(() => {
      const call = replacement.begin(options?.timeout)
      let hasBegun = false
      const attempt: Stream.Stream<A, E | Late> = Stream.catch(
        Stream.mapArray(stream, (items) => {
          hasBegun = true
          return items
        }),
        (error) => !hasBegun && replacement.passOn(call, error) ? later() : Stream.fail(error)
      )
      const later = () => Stream.unwrap(Effect.as(replacement.wait(call), attempt))
      return replacement.mustWait(call) ? later() : attempt
    })

  return { once, repeated, report, streamed }
}

/** The Effects and Streams of `kv` must reach the node of the time at which they are run. */
export const withWaits = (kv: Calls, replacement: Replacement): Calls => {
  const { once, repeated, report, streamed } = makeWrappers(replacement)
  const { leases, members } = kv
  return {
    get: (key, options) => repeated(options, (rest) => kv.get(key, rest)),
    getMany: (keys, options) => repeated(options, (rest) => kv.getMany(keys, rest)),
    list: (options) => repeated(options, (rest) => kv.list(rest)),
    entries: (options) => streamed(options, kv.entries(options)),
    watch: (range, options) => streamed(undefined, kv.watch(range, options)),
    set: (key, value, options) => repeated(options, (rest) => kv.set(key, value, rest)),
    setMany: (entries, options) => repeated(options, (rest) => kv.setMany(entries, rest)),
    delete: (key, options) => repeated(options, (rest) => kv.delete(key, rest)),
    // A missing argument must not become an object, which would name all keys.
    deleteRange: (options) => isObject(options) ? repeated(options, kv.deleteRange) : kv.deleteRange(options),
    txn: (txn, options) => repeated(options, (rest) => kv.txn(txn, rest)),
    modify: (key, f, options) => repeated(options, (rest) => kv.modify(key, f, rest)),
    openSession: (options) => repeated(options, kv.openSession),
    outcome: (session, sequence, options) => repeated(options, (rest) => kv.outcome(session, sequence, rest)),
    compact: (revision, options) => repeated(options, (rest) => kv.compact(revision, rest)),
    leases: {
      grant: (lease, options) => repeated(options, (rest) => leases.grant(lease, rest)),
      keepAlive: (id, options) => repeated(options, (rest) => leases.keepAlive(id, rest)),
      revoke: (id, options) => repeated(options, (rest) => leases.revoke(id, rest)),
      get: (id, options) => repeated(options, (rest) => leases.get(id, rest)),
      list: (options) => repeated(options, leases.list)
    },
    lease: (lease, options) => repeated(options, (rest) => kv.lease(lease, rest)),
    status: report(kv.status),
    metrics: report(kv.metrics),
    join: (address, options) => once(options, (rest) => kv.join(address, rest), false),
    members: {
      list: report(members.list),
      add: (member, options) => once(options, (rest) => members.add(member, rest)),
      remove: (id, options) => once(options, (rest) => members.remove(id, rest)),
      promote: (id, options) => once(options, (rest) => members.promote(id, rest)),
      demote: (id, options) => once(options, (rest) => members.demote(id, rest)),
      updateAddress: (id, address, options) => once(options, (rest) => members.updateAddress(id, address, rest))
    },
    transferLeadership: (to, options) => once(options, (rest) => kv.transferLeadership(to, rest)),
    snapshot: (options) => streamed(options, kv.snapshot(options)),
    stopped: kv.stopped
  }
}

/** The same for direct calls. Only those that wait get a fiber. `node` gives the backend of the current node. */
export const withDirectWaits = (
  node: () => Callbacks & { readonly kv: DistKv["Service"] },
  replacement: Replacement,
  run: Run
): Pick<Callbacks, "get" | "set"> => {
  const begin = <O extends Options, A, E extends Failure>(
    options: O,
    make: (options: O) => Effect.Effect<A, E | Late>,
    direct: (done: Done<A, E | Late>) => Cancel,
    done: Done<A, E | Late>
  ): Cancel => {
    const call = replacement.begin(options?.timeout)
    const later = () => inFiber(run, () => resume(replacement, call, options, make), done)
    if (replacement.mustWait(call)) return later()
    return direct((exit) => {
      const error = Exit.isFailure(exit) ? Exit.findErrorOption(exit) : undefined
      if (error?._tag === "Some" && replacement.passOn(call, error.value)) later()
      else done(exit)
    })
  }
  return {
    get: (key, given, done) => {
      const options = capture(given)
      return begin(options, (rest) => node().kv.get(key, rest), (end) => node().get(key, options, end), done)
    },
    set: (key, givenValue, given, done) => {
      const [value, options] = [captureValue(givenValue), capture(given)]
      return begin(
        options,
        (rest) => node().kv.set(key, value, rest),
        (end) => node().set(key, value, options, end),
        done
      )
    }
  }
}
