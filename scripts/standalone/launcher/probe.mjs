/**
 * Runs as a child of `bin/distkv`, before the program. It fails if this system cannot load the native addons.
 *
 * It prints the original values of the environment variables that the shell has changed, for `start.mjs`. A shell adds
 * variables such as `PWD`, and dash drops those with names such as `spring.profiles.active`.
 */
import { readFileSync } from "node:fs"
import { createRequire } from "node:module"

const require = createRequire(import.meta.url)

/** Bash gives these other values for `exec` than for this child, so a comparison here would miss their change. */
const alwaysRestored = ["_", "SHLVL"]

/**
 * The environment with which the shell was started; undefined if `/proc` is missing or closed to this user.
 * @returns {Map<string, string> | undefined}
 */
const readOriginal = () => {
  try {
    // `process.ppid` would name another process if `/proc` belongs to an outer namespace.
    const shell = /^PPid:\s*(\d+)/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1]
    const entries = readFileSync(`/proc/${shell}/environ`, "utf8").matchAll(/([^=\0]+)=([^\0]*)/g)
    return new Map(Array.from(entries, ([, name = "", value = ""]) => [name, value]))
  } catch (error) {
    const { code = "" } = /** @type {NodeJS.ErrnoException} */ (error)
    if (["ENOENT", "EACCES", "EPERM"].includes(code)) return undefined
    throw error
  }
}

/**
 * The value is null for a variable that was not set.
 * @param {Map<string, string>} original
 * @returns {Array<[name: string, value: string | null]>}
 */
const listChanges = (original) =>
  [...new Set([...alwaysRestored, ...original.keys(), ...Object.keys(process.env)])]
    .filter((name) => alwaysRestored.includes(name) || original.get(name) !== process.env[name])
    .map((name) => [name, original.get(name) ?? null])

try {
  for (const addon of JSON.parse(readFileSync(new URL("addons.json", import.meta.url), "utf8"))) require(`./${addon}`)
} catch (error) {
  console.error(/** @type {Error} */ (error).message)
  process.exit(1)
}
const original = readOriginal()
console.log(JSON.stringify(original === undefined ? [] : listChanges(original)))
