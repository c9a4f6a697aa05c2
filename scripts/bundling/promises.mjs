/**
 * Bundles `distkv/promises` with Effect, ssh2 and ws inside. Only LMDB and koffi stay outside, and no import names
 * them. The result is CommonJS, which every toolchain can load, with a thin module for `import`, so that both give one
 * instance. Code that only some calls need is in chunks of its own.
 */
import { readFileSync, writeFileSync } from "node:fs"
import { isBuiltin } from "node:module"
import { basename, join } from "node:path"
import { build } from "rolldown"
import { parseSync, Visitor } from "rolldown/utils"
import { pageModule } from "../dashboard.mjs"
import { root } from "../published.mjs"
import { collectLicences } from "./licences.mjs"
import { checkNode, neededNode } from "./nodeVersion.mjs"
import { exportPlainly } from "./plainExports.mjs"
import { embeddedLua, luaFile, redisThread } from "./redis.mjs"
import { realGlobals, standIns } from "./standIns.mjs"
import { nameNativeFolders } from "./tracing.mjs"

const sources = join(root, "packages", "promises", "src")
const threadMain = join(root, "packages", "server", "src", "thread", "NodeThreadMain.ts")
const registering = join(sources, "registering", "Register.ts")
const testing = join(sources, "testing", "index.ts")

const sourceMapComment = /^\/\/# sourceMappingURL=.*\s*$(?![^])/m

/**
 * Takes Node's modules without `require`, which an application's bundle in ES module format does not have. The name
 * is as long as `require`, so the source maps still fit.
 * @param {string} code
 */
const hideBuiltins = (code) => {
  /** @type {Array<number>} */
  const starts = []
  // A search in the text would also change the programs of our threads, which are strings.
  new Visitor({
    CallExpression: ({ arguments: [id], callee }) => {
      const isRequire = callee.type === "Identifier" && callee.name === "require"
      if (isRequire && id?.type === "Literal" && isBuiltin(String(id.value))) starts.push(callee.start)
    }
  }).visit(parseSync("chunk.cjs", code).program)
  const ends = [0, ...starts.map((start) => start + "require".length)]
  return ends.map((end, i) => code.slice(end, starts[i])).join("$module")
}
const defineBuiltins = "const $module = process.getBuiltinModule;"

/**
 * V8 keeps a source with one wide character at two bytes for each character.
 * @param {string} text
 */
const toAscii = (text) =>
  text.replace(/[^\0-\x7f]/g, (wide) => `\\u${wide.charCodeAt(0).toString(16).padStart(4, "0")}`)

/**
 * @param {RegExp} id
 * @param {string} code
 * @returns {import("rolldown").Plugin}
 */
const replaceModule = (id, code) => ({ name: `replace ${id}`, load: { filter: { id }, handler: () => code } })

/**
 * Each line of the index that exports values becomes an entry point, which the module for `import` exports again. So
 * an application's bundler can drop `open` and all that it loads.
 */
const listParts = () =>
  Array.from(
    readFileSync(join(sources, "index.ts"), "utf8").matchAll(/^export (\*|\{.*\}) from "(.*)"$/gm),
    ([, names, path = ""]) => ({
      name: basename(path, ".ts"),
      code: `export ${names} from ${JSON.stringify(join(sources, path))}`
    })
  )

/**
 * @param {Record<string, string>} input
 * @param {ReadonlyArray<import("rolldown").Plugin>} plugins
 * @returns {import("rolldown").InputOptions}
 */
const withInput = (input, plugins) => ({
  input,
  platform: "node",
  // Otherwise shared code may move into the entry of the thread, which starts a node when it is loaded.
  preserveEntrySignatures: "strict",
  plugins: [standIns, redisThread, ...plugins],
  transform: { define: { "import.meta.env": "undefined" }, inject: realGlobals, target: `node${neededNode}` },
  treeshake: { moduleSideEffects: (id, isExternal) => isExternal ? !isBuiltin(id) : undefined },
  logLevel: "warn"
})

/** @type {import("rolldown").OutputOptions} */
const asCommonJs = { format: "cjs", strict: true, dynamicImportInCjs: false, comments: false }

/** @param {import("rolldown").Plugin} dashboard */
const bundleThreadAsText = async (dashboard) => {
  const { output: [chunk] } = await build({
    ...withInput({ thread: threadMain }, [dashboard]),
    write: false,
    output: { ...asCommonJs, codeSplitting: false, minify: true }
  })
  return chunk.code
}

/**
 * Writes the code, its source maps and the licences. It is not minified: Node prints the line of an uncaught error.
 * @param {string} directory
 */
export const bundlePromises = async (directory) => {
  const dashboard = replaceModule(/[\\/]DashboardPage\.ts$/, await pageModule())
  const text = `export const source = ${JSON.stringify(await bundleThreadAsText(dashboard))}`
  const parts = new Map(listParts().map(({ code, name }) => [name, code]))
  const input = Object.fromEntries(Array.from(parts.keys(), (name) => [name, `\0part:${name}`]))
  const { output } = await build({
    ...withInput({ ...input, index: join(sources, "index.ts"), NodeThreadMain: threadMain, registering, testing }, [
      dashboard,
      // `explore` runs the Redis engine without its thread.
      embeddedLua,
      replaceModule(/[\\/]EmbeddedEntry\.ts$/, text),
      {
        name: "parts",
        resolveId: { filter: { id: /^\0part:/ }, handler: (id) => id },
        load: { filter: { id: /^\0part:/ }, handler: (id) => parts.get(id.slice("\0part:".length)) }
      }
    ]),
    output: {
      ...asCommonJs,
      dir: directory,
      postBanner: ({ isEntry }) => `"use strict";${isEntry ? checkNode : ""}\n${defineBuiltins}`,
      sourcemap: true,
      sourcemapExcludeSources: true,
      entryFileNames: "[name].js",
      chunkFileNames: "[name]-[hash].js"
    }
  })
  const chunks = output.filter((chunk) => chunk.type === "chunk")
  let hasPlainExports = false
  for (const { code, fileName, isEntry, moduleIds } of chunks) {
    const loadsLmdb = moduleIds.some((id) => /[\\/]lmdb[\\/]Library\.ts$/.test(id))
    const hint = loadsLmdb ? nameNativeFolders() : ""
    const ascii = hideBuiltins(toAscii(code))
    const plain = isEntry ? ascii : exportPlainly(ascii)
    hasPlainExports ||= plain !== ascii
    writeFileSync(join(directory, fileName), plain.replace(sourceMapComment, (end) => hint + end))
  }
  if (!hasPlainExports) throw new Error("no chunk has the getters that plainExports.mjs replaces")
  /** @param {ReadonlyArray<string>} names */
  const exportAgain = (names) =>
    chunks.filter(({ isEntry, name }) => isEntry && names.includes(name))
      .map(({ exports, fileName }) => `export { ${exports.join(", ")} } from "./${fileName}"\n`).join("")
  writeFileSync(join(directory, "index.mjs"), exportAgain([...parts.keys()]))
  writeFileSync(join(directory, "testing.mjs"), exportAgain(["testing"]))
  writeFileSync(
    join(directory, "register.mjs"),
    'import { register } from "./registering.js"\n\nawait register(import.meta.url)\n'
  )
  writeFileSync(join(directory, "register.d.mts"), "export {}\n")
  const manifest = { type: "commonjs", sideEffects: ["./register.mjs"] }
  writeFileSync(join(directory, "package.json"), `${JSON.stringify(manifest)}\n`)
  writeFileSync(join(directory, "LICENSES.txt"), collectLicences(output, [luaFile]))
}

/**
 * Writes `distkv/adapters`, and fails if it imports anything. It keeps the global `Date`, which it shares with the
 * libraries that it serves, also under fake timers.
 * @param {string} directory
 */
export const bundleAdapters = async (directory) => {
  const { output: [{ exports, imports }] } = await build({
    input: join(sources, "adapters", "index.ts"),
    platform: "node",
    external: (id) => !id.endsWith(".ts") && id !== "@distkv/core/internal/commits",
    transform: { target: `node${neededNode}` },
    output: { ...asCommonJs, dir: directory }
  })
  if (imports.length > 0) throw new Error(`the adapters must import nothing, but import ${imports.join(", ")}`)
  writeFileSync(join(directory, "index.mjs"), `export { ${exports.join(", ")} } from "./index.js"\n`)
}
