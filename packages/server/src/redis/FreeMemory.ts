/**
 * Gives freed buffers back to the system. The C library of most Linux systems keeps the gaps between buffers in use,
 * and after a stream of large writes those take about 100 MiB of a container. Node has no call for it, so this uses
 * `malloc_trim` through the optional package `koffi`. That changes no setting of the process.
 */
import { loadInstalled } from "@distkv/files/internal"
import { collectGarbage, type Container, makeUseReader } from "@distkv/redis/internal"
import { Effect } from "effect"
import type Koffi from "koffi"
import { isOwnThread } from "../options/OwnThread.ts"

const MiB = 1024 * 1024
/** The use is read this often in a tight container, in another one, and without a limit. */
const checkMs = { tight: 100, usual: 500, unlimited: 3000 }
/** Memory is given back when its use has grown by so much. A container is tight when it is two thirds full. */
const growthBytes = { tight: 12 * MiB, usual: 64 * MiB }
const tightShare = 2 / 3
/** Beyond this, the node's own thread is collected first. V8 would let over 64 MiB of buffers gather there. */
const collectingShare = 0.76

/** Trims whenever the use has grown. An idle node, or a service that merely holds much memory, causes no work. */
export const trimOnGrowth = Effect.fnUntraced(function*(
  containerBytes: number,
  readUse: () => number,
  trim: Effect.Effect<void>
): Effect.fn.Return<never> {
  const judge = (used: number) => used > tightShare * containerBytes ? "tight" : "usual"
  for (let least = readUse();;) {
    yield* Effect.sleep(checkMs[containerBytes === Infinity ? "unlimited" : judge(least)])
    const used = readUse()
    const isDue = used - least >= growthBytes[judge(used)]
    if (isDue) yield* trim
    least = isDue ? readUse() : Math.min(least, used)
  }
})

/** It runs in the pool of threads, since it can take several milliseconds. */
const bindTrim = Effect.try(() => {
  const trim = (loadInstalled("koffi") as typeof Koffi).load(null).func("malloc_trim", "int", ["size_t"])
  return Effect.callback<void>((resume) =>
    void trim.async(0, (error: unknown) => resume(error == null ? Effect.void : Effect.logDebug("malloc_trim", error)))
  )
})

/** Other C libraries lack the function, and need it less. */
export const returnFreeMemory = Effect.fnUntraced(function*(container: Container): Effect.fn.Return<void> {
  if (process.platform !== "linux") return
  const fork = Effect.runForkWith(yield* Effect.context())
  const readUse = makeUseReader(container, (message) => void fork(Effect.logDebug(message)))
  const bound = yield* Effect.cached(
    Effect.catch(
      bindTrim,
      ({ cause }) => Effect.as(Effect.logDebug("freed memory is not given back to the system", cause), Effect.void)
    )
  )
  const collect = Effect.suspend(() =>
    isOwnThread() && readUse() > collectingShare * container.limitBytes
      ? Effect.tryPromise(collectGarbage)
      : Effect.void
  ).pipe(Effect.catch(({ cause }) => Effect.logDebug("the node's garbage is not collected early", cause)))
  yield* trimOnGrowth(container.limitBytes, readUse, Effect.andThen(collect, Effect.flatten(bound)))
})
