/**
 * Makes V8 free the buffers of a restore sooner.
 *
 * V8 collects once 64 MiB of buffers have piled up, and more come until it is done. A guest must not change its flags.
 * But a buffer that is never written counts in full and takes no memory, so allocating one begins a collection.
 */
import { Effect, type Scope } from "effect"
import { getHeapStatistics } from "node:v8"

const MiB = 1024 * 1024
const toleratedBytes = 8 * MiB
const triggerBytes = 64 * MiB
const lookEveryMs = 2

const measureBuffers = (): number => getHeapStatistics().external_memory

const watchBuffers = (): NodeJS.Timeout => {
  let least = measureBuffers()
  const timer = setInterval(() => {
    const bytes = measureBuffers()
    least = Math.min(least, bytes)
    if (bytes <= least + toleratedBytes) return
    try {
      least = bytes + Buffer.allocUnsafeSlow(triggerBytes).length
    } catch {
      // The address space is limited. V8 then collects whenever an allocation fails.
      clearInterval(timer)
    }
  }, lookEveryMs)
  return timer.unref()
}

/** Lasts until the scope closes. Bun has no V8. */
export const collectEagerly: Effect.Effect<void, never, Scope.Scope> = Effect.suspend(() =>
  "bun" in process.versions
    ? Effect.void
    : Effect.asVoid(
      Effect.acquireRelease(Effect.sync(watchBuffers), (timer) => Effect.sync(() => clearInterval(timer)))
    )
)
