import type { Flush } from "../keyspace/Changes.ts"
import type { Client } from "./Client.ts"

const longestName = 100

/** Says who has flushed what, for the log. */
export const describeFlush = ({ address, id, lastCommand, name }: Client, flushes: ReadonlyArray<Flush>): string => {
  const who = `${address || id}${name === "" ? "" : ` (${JSON.stringify(name.slice(0, longestName))})`}`
  const count = flushes.reduce((sum, { keys }) => sum + keys, 0)
  const databases = [...new Set(flushes.map(({ database }) => database))]
  return `the Redis client ${who} has flushed ${count} ${count === 1 ? "key" : "keys"} from ` +
    `${databases.length === 1 ? "database" : "databases"} ${databases.join(", ")} with ${lastCommand.toUpperCase()}`
}
