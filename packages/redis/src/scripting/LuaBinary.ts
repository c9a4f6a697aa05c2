import { readFileSync } from "node:fs"
import { createRequire } from "node:module"

/** Lua 5.1.5 as WebAssembly. The JavaScript of its package is not used, because that gives Lua a file system. */
export const readLuaBinary = (): Uint8Array =>
  readFileSync(createRequire(import.meta.url).resolve("wasmoon-lua5.1/dist/liblua5.1.wasm"))
