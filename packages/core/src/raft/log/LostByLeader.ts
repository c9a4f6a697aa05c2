/** The error of a node whose leader lacks a committed entry. Raft rules that out unless most voters lose writes. */
import { StorageFailed } from "../../DistKvError.ts"
import type { LogIndex } from "../../domain/Position.ts"

export const lostByLeader = (index: LogIndex): StorageFailed =>
  new StorageFailed({
    message: `the leader lacks the committed entry ${index}, so most voters have gone back to older copies of their ` +
      "directories, such as volume snapshots. This node alone may have the newer writes, and can lose them if it " +
      "starts again. To keep them instead of those that the others have taken since, stop all nodes, run distkv " +
      "recover --force-new-cluster on this directory, and empty all others. To give them up, empty this directory",
    replaceNode: false
  })
