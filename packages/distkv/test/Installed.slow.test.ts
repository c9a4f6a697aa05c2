/** What users install: packed as for a release, in folders outside the checkout, with npm and the registry. */
import { drawPort, isFull } from "@distkv/harness"
import { execFileSync, spawnSync } from "node:child_process"
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { fileURLToPath } from "node:url"
import { build } from "rolldown"
import { afterAll, assert, beforeAll, describe, it } from "vitest"
import { findStruckNames } from "../../../scripts/reference/Editor.ts"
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

/** Checks the types of all entry points, and answers with what two runs of the guide's example print. */
const visits = async (directory: string): Promise<string> => {
  fs.writeFileSync(path.join(directory, "main.ts"), guideExample())
  const entries = fs.globSync("**/*.ts", { cwd: path.join(root, "packages/distkv/src") })
    .map((file) => file.slice(0, -".ts".length).replaceAll(path.sep, "/"))
    // Importing `register` starts a node.
    .filter((entry) => entry !== "register")
  const imports = entries.map((entry, i) => `export * as e${i} from "distkv${entry === "index" ? "" : `/${entry}`}"\n`)
  fs.writeFileSync(path.join(directory, "entries.ts"), imports.join(""))
  run(directory, process.execPath, ["entries.ts"])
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

/** The entry points of the `@distkv/*` packages in the repository. */
const partEntries = fs.readdirSync(path.join(root, "packages")).flatMap((part) => {
  const manifest = JSON.parse(fs.readFileSync(path.join(root, "packages", part, "package.json"), "utf8"))
  return manifest.private === true ? [] : Object.keys(manifest.exports).map((entry) => manifest.name + entry.slice(1))
}).filter((entry) => !entry.endsWith("*"))

/** A program that imports each public name from each entry point that has it. Importing `register` starts a node. */
const writeImportsOfAllNames = (): string => {
  const lists = fs.readFileSync(path.join(root, "scripts/reference/names.txt"), "utf8").split("\n\n")
  const imports = lists.flatMap((list) => {
    const names = [...list.matchAll(/^ {2}(\w+): (type)?/gm)].map(([, name, type]) => ({ name, type }))
    return list.split("\n", 1)[0]!.split(", ").filter(() => names.length > 0).map((entry) => ({ entry, names }))
  })
  assert.includeMembers(imports.map(({ entry }) => entry), ["distkv", "@distkv/core", "@distkv/core/testing"])
  return imports.map(({ entry, names }, i) =>
    `export { ${names.map(({ name, type = "" }) => `${type} ${name} as ${name}_${i}`).join(", ")} } from "${entry}"\n`
  ).join("")
}

const assertMarksInternalNames = (directory: string): void => {
  const file = path.join(directory, "marked.ts")
  fs.writeFileSync(
    file,
    `import { type Access, DistKv, type Entry, Requests, swapped } from "distkv"
import { DistKvClient, entryText } from "distkv/client"
import { simulate, StateMachine } from "distkv/testing"
export type Types = [Access, Entry]
export const values = [DistKv, Requests, swapped, DistKvClient, entryText, simulate, StateMachine]
`
  )
  assert.sameMembers([...findStruckNames(file)], ["Access", "Requests", "swapped", "entryText", "StateMachine"])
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
    assertMarksInternalNames(directory)
    assert.notInclude(tryImports(directory, ["distkv/internal", "distkv/dist/core/internal.js"]), "loaded")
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

  it("works beside the packages that it is made of, which know its service and errors as theirs", () => {
    const directory = install("beside", [...tarballs(/./), "effect", "@effect/platform-node", "@types/node@24"])
    fs.writeFileSync(
      path.join(directory, "main.ts"),
      `import * as core from "@distkv/core"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { DistKv, DistKvLayer, isStorageFailed } from "distkv"
import { SshTransport } from "distkv/ssh"
import { Effect, Layer } from "effect"

const store = DistKvLayer({ start: "bootstrap" }).pipe(
  Layer.provide([SshTransport.layer({ dataDir: "store" }), LmdbStorage.layer({ directory: "store" })])
)
const program = Effect.gen(function*() {
  yield* (yield* core.DistKv).set("greeting", "hello")
  return new TextDecoder().decode((yield* (yield* DistKv).get("greeting")).value)
})
console.log(await Effect.runPromise(Effect.provide(program, store)))
console.log(isStorageFailed(new core.StorageFailed({ message: "the disk is gone" })))
`
    )
    assert.match(run(directory, process.execPath, ["main.ts"]), /hello\n(.*\n)*true\n$/)
    assert.deepStrictEqual(listLoadedNodeParts(directory, "@distkv/client"), [])

    const closed = partEntries.filter((entry) => entry.includes("/internal"))
    assert.include(closed, "@distkv/core/internal")
    assert.deepStrictEqual(tryImports(directory, closed), closed.map(() => "ERR_PACKAGE_PATH_NOT_EXPORTED"))
    fs.writeFileSync(path.join(directory, "entries.ts"), writeImportsOfAllNames())
    run(directory, process.execPath, ["entries.ts"])
    typeChecks(directory, "nodenext", "nodenext")
  })
})
