import { Exit, Result } from "effect"
import { isStorageFailed, type StorageFailed } from "../DistKvError.ts"
import type { RaftNode } from "./RaftNode.ts"

/** Runs code that reads the stored state outside of a read or a write. Damage stops the node, as it does in a read. */
export const readStored = <A>(node: Pick<RaftNode, "fail">, read: () => A): Exit.Exit<A, StorageFailed> => {
  const result = Result.try(read)
  if (Result.isSuccess(result)) return Exit.succeed(result.success)
  if (!isStorageFailed(result.failure)) return Exit.die(result.failure)
  node.fail(result.failure)
  return Exit.fail(result.failure)
}
