/** Notices the end of a directory's node, at little cost, and without keeping the process alive. */
import { readHolder } from "@distkv/storage-lmdb/internal"
import { setTimeout as sleep } from "node:timers/promises"
import { dialDirectory } from "./Dialing.ts"
import { Purpose } from "./Protocol.ts"

const pollMs = 250

export interface Watch {
  /** Resolves when the node begins to close, or dies. */
  readonly ended: Promise<unknown>
  readonly stop: () => void
}

export const isHeld = (directory: string): boolean => readHolder(directory)?.isCertain === true

/** Null if no node can be reached. The reason does not matter, since `open` finds it again. */
export const watchNode = (directory: string): Promise<Watch | null> =>
  dialDirectory(directory).then((socket) => {
    socket.unref().resume().write(Uint8Array.of(Purpose.visit))
    return { ended: new Promise((resolve) => socket.once("close", resolve)), stop: () => void socket.destroy() }
  }, () => null)

/**
 * Resolves once the watched node and its successors have gone, and the directory has been free for a moment. A process
 * that ends together with the node's is gone by then, and so starts no node that it could not close in order.
 */
export const awaitVacancy = async (directory: string, first: Watch): Promise<void> => {
  let watch: Watch | null = first
  for (let vacantPolls = 0; vacantPolls < 2;) {
    await watch?.ended
    await sleep(pollMs, undefined, { ref: false })
    watch = await watchNode(directory)
    vacantPolls = watch === null && !isHeld(directory) ? vacantPolls + 1 : 0
  }
}
