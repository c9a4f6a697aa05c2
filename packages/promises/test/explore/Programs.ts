/** Writes small programs to a temporary folder, and runs them under `explore`. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { afterAll } from "vitest"
import { type App, explore, type ExploreOptions, program, type ProgramOptions } from "../../src/testing/index.ts"
import { call, play } from "./Exploring.ts"

/** Makes a folder for one test file, in which programs can import distkv and these packages. */
export const makeProject = (...packages: ReadonlyArray<string>) => {
  const root = mkdtempSync(join(tmpdir(), "distkv-programs-"))
  const promises = join(import.meta.dirname, "..", "..")
  mkdirSync(join(root, "node_modules", "@distkv"), { recursive: true })
  symlinkSync(promises, join(root, "node_modules", "@distkv", "promises"), "junction")
  for (const name of packages) {
    symlinkSync(join(promises, "node_modules", name), join(root, "node_modules", name), "junction")
  }
  afterAll(() => rmSync(root, { recursive: true }))

  /** Returns the path of the first file. */
  const write = (files: Readonly<Record<string, string>>): string => {
    const folder = mkdtempSync(join(root, "app-"))
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true })
      writeFileSync(join(folder, name), text)
    }
    return join(folder, Object.keys(files)[0]!)
  }

  const dataDir = join(root, "data")
  const opening = `import { open } from "@distkv/promises"\nconst kv = await open(${JSON.stringify({ dataDir })})\n`

  const writeModule = (code: string): string => write({ "app.mjs": opening + code })

  const writeServer = (handler: string, rest: string = ""): string =>
    writeModule(`import { createServer } from "node:http"
    const server = createServer(async (req, res) => { ${handler} }).listen(3000, "127.0.0.1")\n${rest}`)

  return { root, dataDir, opening, write, writeModule, writeServer }
}

export type Act = (app: App<{ readonly act: (...args: ReadonlyArray<unknown>) => unknown }>) => unknown

export const callExport: Act = (app) => app.module.act()
export const getText: Act = async (app) => await (await app.fetch("/")).text()

/** The results of the calls in the last run. */
export const collect = async (
  entry: string | ReadonlyArray<string>,
  act: Act = callExport,
  options: ExploreOptions = play(call()),
  programOptions?: ProgramOptions
): Promise<ReadonlyArray<unknown>> => {
  let results: Array<unknown> = []
  await explore(() => {
    results = []
    const service = program<Parameters<Act>[0]["module"]>(entry, programOptions)
    return { service, actions: { act: async (app) => results.push(await act(app)) } }
  }, options)
  return results
}
