/** What the bundle of `distkv/promises` has in place of modules that an application's bundler or test runner breaks. */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "../published.mjs"

const bundled = join(root, "packages", "promises", "src", "bundled")
const realTime = join(bundled, "RealTime.ts")
const installed = join(root, "packages", "files", "src", "installed", "Installed.ts")
const ssh2Version = JSON.parse(readFileSync(join(root, "node_modules", "ssh2", "package.json"), "utf8")).version

const timers = ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "setImmediate", "clearImmediate"]
const faked = [...timers, "queueMicrotask", "Date", "performance"]

/**
 * Every global that fake timers replace, with the export of `RealTime.ts` that stands in for it.
 * @type {Record<string, [module: string, name: string]>}
 */
export const realGlobals = Object.fromEntries([
  ...faked.flatMap((name) => [[name, [realTime, name]], [`globalThis.${name}`, [realTime, name]]]),
  ...["hrtime", "nextTick"].flatMap((name) =>
    [`process.${name}`, `globalThis.process.${name}`].map((path) => [path, [realTime, name]])
  )
])

/** ssh2 and ws ask for these in a `try`, and do without. */
const leftOut = "throw new Error('not in the bundle')"

/** `distkv` also installs ssh2, whose addon encrypts faster if it was built. It must fit the bundled code. */
const cipherAddon = `const { loadInstalled } = require(${JSON.stringify(installed)})
if (loadInstalled("ssh2/package.json").version !== "${ssh2Version}") ${leftOut}
module.exports = loadInstalled("ssh2/lib/protocol/crypto/build/Release/sshcrypto.node")`

/** @type {Readonly<Record<string, string>>} */
const addons = {
  "cpu-features": leftOut,
  "bufferutil": `module.exports = require(${JSON.stringify(join(bundled, "Masks.ts"))})`,
  "utf-8-validate": leftOut,
  "./crypto/build/Release/sshcrypto.node": cipherAddon
}

/** @type {Readonly<Record<string, string>>} */
const modules = { "node:timers": realTime, "node:timers/promises": join(bundled, "RealPauses.ts") }

/** The source reads these from the installed ssh2, which is not the one that runs. */
const encryption = `import { bindingAvailable } from "ssh2/lib/protocol/crypto.js"
export { mlkem768x25519Supported as hasPostQuantumExchange } from "ssh2/lib/protocol/constants.js"
export const encryption = bindingAvailable ? "native" : "JavaScript"
export const ssh2Version = "${ssh2Version}"`

/** Effect's monotonic clock. `realGlobals` does not match an optional chain. */
const optionalHrtime = "globalThis.process?.hrtime"

const prefix = "\0addon:"

/** @type {import("rolldown").Plugin} */
export const standIns = {
  name: "stand-ins",
  resolveId: (id) => Object.hasOwn(addons, id) ? `${prefix}${id}.cjs` : Object.hasOwn(modules, id) ? modules[id] : null,
  load: (id) => {
    if (id.startsWith(prefix)) return addons[id.slice(prefix.length, -".cjs".length)]
    return /[\\/]wire[\\/]Encryption\.ts$/.test(id) ? encryption : null
  },
  transform: {
    filter: { code: optionalHrtime },
    // The spaces keep the columns for the source map.
    handler: (code) => ({
      code: code.replaceAll(optionalHrtime, "process.hrtime".padEnd(optionalHrtime.length)),
      map: null
    })
  }
}
