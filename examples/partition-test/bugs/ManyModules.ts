/** A correct program of 30 modules, each with a schema and a route. Its many copies must not fill the heap. */
import { explore, type ExploreOptions, type ExploreReport, program } from "distkv/promises/testing"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"

const names = Array.from({ length: 28 }, (_, i) => `part${i}`)

const writePart = (name: string): string =>
  `import { Router } from "express"
import { z } from "zod"
import { kv } from "../programs/store.ts"
const items = kv.collection("${name}/", z.object({ id: z.string() }))
export default Router().post("/${name}/:id", async (req, res) => res.json(await items.set("last", { ...req.params })))`

const entry = `import express from "express"
${names.map((name) => `import ${name} from "./${name}.ts"`).join("\n")}
export const server = express().use(${names.join()}).listen(3000, "127.0.0.1")`

export const exploreManyModules = async (options?: ExploreOptions): Promise<ExploreReport> => {
  const folder = mkdtempSync(join(import.meta.dirname, "modules-"))
  try {
    for (const name of names) writeFileSync(join(folder, `${name}.ts`), writePart(name))
    writeFileSync(join(folder, "app.ts"), entry)
    return await explore(() => ({
      service: program(join(folder, "app.ts")),
      actions: { save: async (app, n) => (await app.fetch(`/part${n % 28}/${n}`, { method: "POST" })).json() }
    }), options)
  } finally {
    rmSync(folder, { recursive: true })
  }
}
