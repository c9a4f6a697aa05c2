/** Installs Jazzer.js, which runs libFuzzer on the coverage of JavaScript. Only the fuzzer needs it. */
import { type Command, fillOnce, readOutput, unpackFromConda } from "@distkv/harness"
import { mkdirSync, readdirSync, writeFileSync } from "node:fs"
import { machine } from "node:os"
import { join } from "node:path"

const jazzer = "@jazzer.js/core@4.0.0"

/** Its addon needs glibc 2.38. On an older system, Node runs on the libraries of conda-forge. */
const chooseNode = async (): Promise<Command> => {
  const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } }
  const minor = Number(header.glibcVersionRuntime?.split(".")[1] ?? Infinity)
  if (minor >= 38) return [process.execPath]
  const platform = machine() === "x86_64" ? "64" : machine()
  const folder = await unpackFromConda("glibc", [`sysroot_linux-${platform}=2.39`, "libstdcxx"])
  const libraries = join(folder, `${machine()}-conda-linux-gnu`, "sysroot", "lib64")
  const loader = readdirSync(libraries).find((name) => name.startsWith("ld-linux"))
  if (loader === undefined) throw new Error(`${libraries} has no loader`)
  return [join(libraries, loader), "--library-path", `${libraries}:${join(folder, "lib")}`, process.execPath]
}

/** Returns the command that runs it. */
export const installJazzer = async (): Promise<Command> => {
  const folder = await fillOnce("jazzer", [jazzer], (cwd) => {
    mkdirSync(cwd)
    writeFileSync(join(cwd, "package.json"), '{ "private": true }\n')
    return readOutput(["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", jazzer], { cwd })
  })
  return [...await chooseNode(), join(folder, "node_modules", "@jazzer.js", "core", "dist", "cli.js")]
}
