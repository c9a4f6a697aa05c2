/** Checks of `distkv/promises` in a project that has installed it. `npm run runtimes` has more. */
import * as fs from "node:fs"
import * as path from "node:path"
import { assert } from "vitest"

/** Runs Node with these arguments in the project, and returns its output. */
type RunNode = (args: ReadonlyArray<string>) => string

/** It needs neither Effect's declarations nor Node's, and no recent `lib`. */
export const assertPlainTypes = (directory: string, runNode: RunNode): void => {
  const file = path.join(directory, "plain.ts")
  fs.writeFileSync(
    file,
    `import { DistKvError, Guard, Op, open } from "distkv/promises"
import { keyvStore } from "distkv/adapters"
await using kv = await open({ memory: true })
await keyvStore(kv, { ttl: "1h" }).clear()
await kv.txn({ if: [Guard.modRevision("a", "=", 1)], then: [Op.set("a", "1", { ttl: "30s", lease: 7 })] })
export const isLost = (error: unknown): boolean => error instanceof DistKvError && error.code === "LockLost"
`
  )
  const compilerOptions = { strict: true, noEmit: true, target: "es2022", module: "nodenext", types: [] }
  fs.writeFileSync(path.join(directory, "plain.json"), JSON.stringify({ compilerOptions, files: ["plain.ts"] }))
  const tsc = path.join(import.meta.dirname, "../../../node_modules/typescript/bin/tsc")
  const read = runNode([tsc, "-p", "plain.json", "--listFiles"]).split("\n").filter((name) =>
    !/\blib\.[\w.]+$/.test(name)
  )
  assert.isTrue(read.some((name) => name.endsWith("promises/api/DistKv.d.ts")), "its declarations are listed")
  assert.deepStrictEqual(read.filter((name) => !/^$|plain\.ts$|\/dist\/promises\//.test(name)), [])
  fs.rmSync(file)
}

/** Uses what depends most on the version of Effect: a schema, a stream, and a body that loses its lock. */
export const assertWorksWithRequire = (runNode: RunNode): void => {
  const program = `const { once } = require("node:events")
require("distkv/promises").open({ memory: true }).then(async (kv) => {
  const { rateLimitStore } = require("distkv/adapters")
  if (rateLimitStore !== (await import("distkv/adapters")).rateLimitStore) throw new Error("import and require differ")
  await kv.set("a", String(19 + (await rateLimitStore(kv).increment("ann")).totalHits))
  const live = await kv.live("a", { "~standard": { version: 1, validate: async (n) => ({ value: n + 1 }) } })
  for await (const { value } of live.changes()) if (value === 21) break
  const lost = kv.withLock("l", ({ key, signal }) => Promise.all([once(signal, "abort"), kv.delete(key)]))
  console.log(await kv.collection("").get("a"), await lost.catch((error) => error.code))
  await kv.close()
})`
  assert.strictEqual(runNode(["--input-type=commonjs", "--eval", program]), "20 LockLost\n")
}
