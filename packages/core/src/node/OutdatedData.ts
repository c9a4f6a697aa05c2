/** The errors with which a node stops if its cluster has gone on without its data. */
import { StorageFailed } from "../DistKvError.ts"
import type { ClusterId } from "../domain/Identity.ts"

/** The end of the message marks the error, also for another thread. */
const remedy = "This node has to start again with an empty directory"

export const outdatedData = (reason: string): StorageFailed =>
  new StorageFailed({ message: `${reason}. ${remedy}`, replaceNode: true })

export const isOutdated = ({ message }: StorageFailed): boolean => message.endsWith(remedy)

/** Both this node and the cluster that has replaced its own may have writes, so an operator must choose. */
export const forkedData = (successor: ClusterId): StorageFailed =>
  new StorageFailed({
    message: `distkv recover has replaced this node's cluster by cluster ${successor}, which lacks writes that this ` +
      "directory has, so this node no longer serves. To give up those writes, move its directory away and start it " +
      "again. To keep them instead of the new cluster's, stop all replicas, run distkv recover --force-new-cluster " +
      "on this directory, and empty all others"
  })
