/** What users install: packed as for a release, in folders outside the checkout, with npm and the registry. */
import { drawPort, isFull } from "@distkv/harness"
import { execFileSync, spawnSync } from "node:child_process"
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { fileURLToPath } from "node:url"
import { build } from "rolldown"
import { afterAll, assert, beforeAll, describe, it } from "vitest"
import { rows } from "../../../tests/toolchains/rows/index.ts"
import { runRow } from "../../../tests/toolchains/runRow.ts"
import { listLoadedNodeParts } from "./ClientModules.ts"
import { assertPlainTypes, assertWorksWithRequire } from "./InstalledPromises.ts"

const root = fileURLToPath(new URL("../../..", import.meta.url))
const folder = fs.mkdtempSync(path.join(os.tmpdir(), "distkv-installed-"))
const packed = path.join(folder, "packed")

/** As a user's shell has it: without what npm tells the commands that it runs, save how to reach the registry. */
const environment = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) =>
      !/^(npm_|DISTKV_|VITEST|NODE_ENV)/i.test(name) ||
      /^npm_config_(registry|cache|cafile|userconfig|globalconfig|proxy|https_proxy|noproxy|strict_ssl)$/i.test(name)
    )
  ),
  PATH: path.dirname(process.execPath) + path.delimiter + (process.env["PATH"] ?? "")
}

const run = (directory: string, command: string, args: ReadonlyArray<string>, variables = {}): string => {
  const { error, status, stderr, stdout } = spawnSync(command, args, {
    cwd: directory,
    encoding: "utf8",
    env: { ...environment, ...variables },
    shell: process.platform === "win32"
  })
  assert.strictEqual(status, 0, `${command} ${args.join(" ")}: ${error?.message ?? ""}\n${stdout}\n${stderr}`)
  return stdout
}

/** A user's project. No package needs its build script, and native builds would take most of the time. */
const install = (name: string, packages: ReadonlyArray<string>): string => {
  const directory = path.join(folder, name)
  fs.mkdirSync(directory)
  fs.writeFileSync(path.join(directory, "package.json"), `{ "name": "${name}", "private": true, "type": "module" }`)
  run(directory, "npm", ["install", "--no-audit", "--no-fund", "--ignore-scripts", ...packages])
  return directory
}

/** Installs what the guide's example needs besides, in the version of the project's `effect`. */
const addPlatform = (directory: string): void => {
  const { version } = JSON.parse(fs.readFileSync(path.join(directory, "node_modules/effect/package.json"), "utf8"))
  // Without the second, npm could take a later one, which wants a later `effect`.
  const packages = ["@effect/platform-node", "@effect/platform-node-shared"].map((name) => `${name}@${version}`)
  run(directory, "npm", ["install", "--no-audit", "--no-fund", "--ignore-scripts", ...packages])
}

const tarballs = (fits: RegExp) =>
  fs.readdirSync(packed).filter((name) => fits.test(name)).map((name) => path.join(packed, name))

const guideExample = (): string => {
  const blocks = fs.readFileSync(path.join(root, "docs/start/effect.md"), "utf8").matchAll(/^```ts\n(.*?)^```/gms)
  const example = [...blocks].map(([, code = ""]) => code).find((code) => code.includes("runMain"))
  assert.isDefined(example, "the guide has an example that runs")
  return example
}

/** The variables with which the guide runs its example, but on a port that is free. */
const drawVariables = async (): Promise<Readonly<Record<string, string>>> => {
  const address = `127.0.0.1:${await drawPort()}`
  return { DISTKV_SECRET: crypto.randomUUID(), DISTKV_PEERS: address, DISTKV_EXPECT: "1", DISTKV_RAFT: address }
}

const typeChecks = (directory: string, module: string, moduleResolution: string): void => {
  const compilerOptions = {
    strict: true,
    exactOptionalPropertyTypes: true,
    skipLibCheck: false,
    noEmit: true,
    target: "es2024",
    module,
    moduleResolution,
    types: ["node"]
  }
  fs.writeFileSync(path.join(directory, "tsconfig.json"), JSON.stringify({ compilerOptions }))
  run(directory, process.execPath, [path.join(root, "node_modules/typescript/bin/tsc"), "-p", "."])
}

/** The names of `names.txt` by entry point. Importing `register`, which has none, starts a node. */
const publicNames = fs.readFileSync(path.join(root, "scripts/reference/names.txt"), "utf8").split("\n\n").map((
  list
) => ({
  entry: list.split("\n", 1)[0]!,
  names: [...list.matchAll(/^ {2}(\w+): (type)?/gm)].map(([, name = "", type = ""]) => ({ name, type }))
})).filter(({ names }) => names.length > 0)

/** Checks that each entry point has exactly its public values, and writes a file that imports all names. */
const assertExportsPublicNames = (directory: string): void => {
  const entries = publicNames.map(({ entry }) => entry)
  assert.includeMembers(entries, ["distkv", "distkv/promises"])
  const program = `for (const entry of ${JSON.stringify(entries)}) console.log(Object.keys(await import(entry)).join())`
  assert.deepStrictEqual(
    run(directory, process.execPath, ["--input-type=module", "--eval", program]).trim().split("\n"),
    publicNames.map(({ names }) => names.filter(({ type }) => type === "").map(({ name }) => name).join())
  )
  const imports = publicNames.map(({ entry, names }, i) =>
    `export { ${names.map(({ name, type }) => `${type} ${name} as ${name}_${i}`).join(", ")} } from "${entry}"\n`
  )
  fs.writeFileSync(path.join(directory, "entries.ts"), imports.join(""))
}

/** Checks the types of all entry points, and answers with what two runs of the guide's example print. */
const visits = async (directory: string): Promise<string> => {
  fs.writeFileSync(path.join(directory, "main.ts"), guideExample())
  assertExportsPublicNames(directory)
  typeChecks(directory, "nodenext", "nodenext")
  run(directory, "npm", ["ls"]) // fails where a dependency is missing or does not fit
  const variables = await drawVariables()
  const visit = () => run(directory, process.execPath, ["main.ts"], variables)
  const output = visit() + visit()
  return output.split("\n").filter((line) => line.startsWith("visit")).join(", ")
}

/** The page that an embedded server has at `/`. */
const dashboard = (directory: string): string =>
  run(directory, process.execPath, [
    "--input-type=module",
    "--eval",
    `import { DistKvLayer } from "distkv"
import { HttpServer } from "distkv/server"
import { Effect, Layer } from "effect"

const page = Effect.flatMap(HttpServer, ({ url }) => Effect.promise(async () => (await fetch(url)).text()))
const server = Layer.provide(HttpServer.layerBound({ port: 0 }), DistKvLayer.memory)
console.log(await Effect.runPromise(Effect.provide(page, server)))
`
  ])

/** Writes to a node in its own thread. It also counts the thread's modules that were loaded without the option. */
const writeInThread = (directory: string): string =>
  run(directory, process.execPath, [
    "--input-type=module",
    "--eval",
    `import { registerHooks } from "node:module"
let loaded = 0
registerHooks({ load: (url, context, next) => (loaded += Number(url.includes("/promises/ThreadLayers")), next(url, context)) })
const { open } = await import("distkv/promises")
const options = { dataDir: "threaded", raft: { host: "127.0.0.1", port: 0 }, logLevel: "error" }
await (await open(options)).close()
const without = loaded
await using kv = await open({ ...options, thread: true })
await kv.set("a", "1")
console.log((await kv.get("a")).text(), without, loaded > 0)
`
  ])

/** What a bundler makes of `code`, and the modules that it takes for it. */
const bundled = async (directory: string, code: string) => {
  const input = path.join(directory, "bundled.js")
  fs.writeFileSync(input, code)
  const { output: [chunk] } = await build({
    input,
    external: [/^(node:|effect|@effect\/)/, "lmdb", "ssh2"],
    write: false,
    output: { minify: true }
  })
  return { bytes: Buffer.byteLength(chunk.code), modules: chunk.moduleIds.join("\n") }
}

/** The code of the error with which Node refuses each import; `loaded` if it does not. */
const tryImports = (directory: string, specifiers: ReadonlyArray<string>): ReadonlyArray<string> => {
  const program = `for (const specifier of ${JSON.stringify(specifiers)}) {
  console.log(await import(specifier).then(() => "loaded", (error) => error.code))
}`
  return run(directory, process.execPath, ["--input-type=module", "--eval", program]).trim().split("\n")
}

beforeAll(() => {
  execFileSync(process.execPath, [path.join(root, "scripts/pack.mjs"), "--to", packed], { stdio: "pipe" })
})
afterAll(() => fs.rmSync(folder, { recursive: true, force: true }))

describe("the quick rows of npm run toolchains", () => {
  it.for([...rows].filter(([, { isQuick }]) => isQuick === true).map(([name]) => name))(
    "%s",
    async (name, { expect }) => {
      await expect(runRow(name, packed, path.join(folder, "toolchains"))).resolves.toBeUndefined()
    }
  )
})

it("only distkv and @distkv/promises are packed", () => {
  assert.sameMembers(fs.readdirSync(packed).map((name) => name.replace(/-\d.*/, "")), ["distkv", "distkv-promises"])
})

describe("an installed distkv", () => {
  it("runs the guide's example with the latest effect, and is small where only the tag is used", async () => {
    const directory = install("latest", [...tarballs(/^distkv-\d/), "@types/node@24"]) // npm adds Effect
    addPlatform(directory)
    assert.strictEqual(await visits(directory), "visit 1, visit 2")
    if (isFull) typeChecks(directory, "esnext", "bundler")
    assertPlainTypes(directory, (args) => run(directory, process.execPath, args))
    assert.include(dashboard(directory), "Sign in to distkv")
    assert.strictEqual(writeInThread(directory), "1 0 true\n")
    const { version } = JSON.parse(fs.readFileSync(path.join(root, "package.json"), "utf8"))
    assert.strictEqual(run(directory, "npx", ["distkv", "--version"]), `${version}\n`)
    const tag = await bundled(directory, `import { DistKv } from "distkv"\nconsole.log(DistKv)`)
    assert.isBelow(tag.bytes, 1_000)
    const all = await bundled(directory, `import * as distkv from "distkv"\nconsole.log(distkv)`)
    assert.match(all.modules, /core.dist|dist.core/)
    assert.notMatch(all.modules, /[\\/]simulator[\\/]/, "the simulator is loaded only where it is asked for")
    assert.deepStrictEqual(listLoadedNodeParts(directory, "distkv/client"), [])
    const closed = ["distkv/index", "distkv/internal", "distkv/dist/core/internal.js"]
    assert.deepStrictEqual(tryImports(directory, closed), closed.map(() => "ERR_PACKAGE_PATH_NOT_EXPORTED"))
  })

  it("runs it with the oldest effect that it takes", async () => {
    const { peerDependencies } = JSON.parse(fs.readFileSync(path.join(root, "package.json"), "utf8"))
    const pinned = `effect@${peerDependencies.effect.replace("~", "")}`
    // npm would fail with ERESOLVE here if a dependency of distkv wanted a later `effect`.
    const directory = install("oldest", ["--save-exact", ...tarballs(/^distkv-\d/), pinned, "@types/node@24"])
    addPlatform(directory)
    assert.strictEqual(await visits(directory), "visit 1, visit 2")
    assertWorksWithRequire((args) => run(directory, process.execPath, args))
  })
})
