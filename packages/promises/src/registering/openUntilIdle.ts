import type { DistKv } from "../api/DistKv.ts"
import type { NodeOptions } from "../api/Options.ts"
import { awaitIdleProcess } from "../running/KeepAlive.ts"
import { open } from "../starting/Open.ts"

/** Opens a store that does not keep the process alive, and closes when the program has nothing left to do. */
export const openUntilIdle = async (options: NodeOptions): Promise<DistKv> => {
  const kv = await open({ ...options, thread: true })
  const stopWaiting = awaitIdleProcess(() => {
    stopWaiting()
    kv.close().catch((error: unknown) => {
      // The program may have a listener for unhandled rejections that only logs them.
      process.exitCode ||= 1
      throw error
    })
  })
  return kv
}
