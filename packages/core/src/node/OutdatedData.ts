/** The error with which a node stops if its cluster has gone on without its data. */
import { StorageFailed } from "../DistKvError.ts"

/** The end of the message marks the error, also for another thread. */
const remedy = "This node has to start again with an empty directory"

export const outdatedData = (reason: string): StorageFailed =>
  new StorageFailed({ message: `${reason}. ${remedy}`, replaceNode: true })

export const isOutdated = ({ message }: StorageFailed): boolean => message.endsWith(remedy)
