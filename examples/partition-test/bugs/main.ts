/**
 * Explores services of the catalogue, and appends a line of JSON for each to a file. `npm run explore` runs it.
 *
 *     node main.ts results.jsonl '{"kind":"bug","name":"prices"}' '{"kind":"repair","name":"prices"}'
 */
import type { ExplorationFailed, ExploreOptions } from "distkv/promises/testing"
import { appendFileSync } from "node:fs"
import { bugs, repairs } from "./Catalogue.ts"

const [file, ...tasks] = process.argv.slice(2)

if (file === undefined) console.log(JSON.stringify({ bugs: [...bugs.keys()], repairs: [...repairs.keys()] }))

for (const task of tasks) {
  const { kind, name, options }: { kind: string; name: string; options?: ExploreOptions } = JSON.parse(task)
  const before = process.cpuUsage()
  const result = await (kind === "repair" ? repairs : bugs).get(name)!(options).then(
    ({ runs, seed }) => ({ runs, seed }),
    ({ message, reason, seed, steps }: ExplorationFailed) => ({ message, reason, seed, steps })
  )
  const { system, user } = process.cpuUsage(before)
  globalThis.gc?.()
  const costs = { cpuSeconds: (system + user) / 1e6, heapBytes: process.memoryUsage().heapUsed }
  appendFileSync(file!, `${JSON.stringify({ kind, name, ...result, ...costs })}\n`)
}
