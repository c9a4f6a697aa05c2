/** Changes stored bytes as a failing disk would, for the contract tests. */
import { Effect } from "effect"
import { join } from "node:path"
import { DatabaseSync, type SQLInputValue } from "node:sqlite"

const flipBit = (directory: string, table: string, column: string, id: SQLInputValue): Effect.Effect<void> =>
  Effect.sync(() => {
    using sqlite = new DatabaseSync(join(directory, "distkv.sqlite"))
    const data = sqlite.prepare(`SELECT data FROM ${table} WHERE ${column} = ?`).get(id)!["data"] as Uint8Array
    data[data.length >> 1]! ^= 1
    sqlite.prepare(`UPDATE ${table} SET data = ? WHERE ${column} = ?`).run(data, id)
  })

export const damageRecord = (directory: string, index: number): Effect.Effect<void> =>
  flipBit(directory, "log", "id", index)

export const damageEntry = (directory: string, key: string): Effect.Effect<void> =>
  flipBit(directory, "entries", "key", Buffer.from(key))
