/** Finds out what `distkv/client` loads, by importing it in a process of its own. */
import { execFileSync } from "node:child_process"
import { assert } from "vitest"

/** The URLs of all modules that Node loads for `specifier`, as seen from `directory`, and then for `use`. */
const listLoadedModules = (directory: string, specifier: string, use: string): ReadonlyArray<string> => {
  const program = `import { registerHooks } from "node:module"
const urls = []
registerHooks({ load: (url, context, next) => (urls.push(url), next(url, context)) })
const entry = await import(${JSON.stringify(specifier)})
${use}
console.log(JSON.stringify(urls))`
  const args = ["--input-type=module", "--eval", program]
  return JSON.parse(execFileSync(process.execPath, args, { cwd: directory, encoding: "utf8" }))
}

/** Matches a module of core, in the sources and in `distkv`. The group is its path there. */
const inCore = /\/(?:core\/src|dist\/core)\/(.*)$/
const partOfNode = /^(node|ports|raft|service|store)\//
const nodePackage = /\/(lmdb|ssh2|storage-lmdb|transport-ssh|backup|simulator)\/|\/server\/(src\/|dist\/)?http\//

/** The parts of a node that `specifier` loads. The client avoids them by importing only core's contract entry. */
export const listLoadedNodeParts = (directory: string, specifier: string, use = ""): ReadonlyArray<string> => {
  const urls = listLoadedModules(directory, specifier, use)
  const core = urls.flatMap((url) => inCore.exec(url)?.[1] ?? [])
  assert.isTrue(core.some((path) => path.startsWith("DistKvError.")), "the modules of core are recognised")
  return [...core.filter((path) => partOfNode.test(path)), ...urls.filter((url) => nodePackage.test(url))]
}
