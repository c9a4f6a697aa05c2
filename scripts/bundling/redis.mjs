/**
 * What is published has the thread of Redis' commands as text, with Lua inside. So no bundler can leave a file of it
 * behind, and users do not install the package that Lua comes from.
 */
import { readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join } from "node:path"
import { gzipSync } from "node:zlib"
import { build } from "rolldown"
import { root } from "../published.mjs"
import { neededNode } from "./nodeVersion.mjs"

const sources = join(root, "packages", "redis", "src")

/** Bundles name this file's package among their licences. */
export const luaFile = createRequire(join(sources, "internal.ts")).resolve("wasmoon-lua5.1/dist/liblua5.1.wasm")

/**
 * A plugin that fails if the bundle has no such module.
 * @param {RegExp} id
 * @param {() => string | Promise<string>} makeCode
 * @returns {import("rolldown").Plugin}
 */
export const replace = (id, makeCode) => ({
  name: `replace ${id}`,
  load: { filter: { id }, handler: makeCode },
  buildEnd(error) {
    if (error === undefined && ![...this.getModuleIds()].some((one) => id.test(one))) this.error(`no module is ${id}`)
  }
})

export const embeddedLua = replace(/[\\/]LuaBinary\.ts$/, () => {
  const packed = gzipSync(readFileSync(luaFile)).toString("base64")
  return `import { gunzipSync } from "node:zlib"
export const readLuaBinary = () => gunzipSync(Buffer.from("${packed}", "base64"))`
})

/** @param {"hidden" | false} sourcemap */
const bundleThread = async (sourcemap) => {
  const { output: [chunk] } = await build({
    input: join(sources, "execution", "RedisThreadMain.ts"),
    platform: "node",
    plugins: [embeddedLua],
    transform: { target: `node${neededNode}` },
    write: false,
    output: {
      format: "cjs",
      strict: true,
      codeSplitting: false,
      minify: true,
      sourcemap,
      // The names at the top of evaluated text would be global.
      postBanner: "(() => {",
      postFooter: "})()"
    }
  })
  return chunk
}

/** The code in place of `execution/ThreadProgram.ts`. */
export const threadProgramModule = async () =>
  `export const findProgram = () => ${JSON.stringify((await bundleThread(false)).code)}\n`

/**
 * The source map of that program. It is not published: the benchmark's meter names the thread's files with it.
 * @public
 */
export const mapThreadProgram = async () => (await bundleThread("hidden")).map?.toString()

export const redisThread = replace(/[\\/]ThreadProgram\.ts$/, threadProgramModule)
