/** The external programs that the benchmarks need. Contenders whose programs are missing are skipped with a message. */
import { execFileSync, spawnSync } from "node:child_process"
import { packages as etcdPackages, readEtcdVersion } from "./clusters/EtcdCluster.ts"
import { packages as redisPackages } from "./footprint/Redis.ts"
import { packages as wrkPackages } from "./load/Wrk.ts"
import { packages as meterPackages } from "./meter/Valgrind.ts"

const canRun = (command: string, ...args: ReadonlyArray<string>) => spawnSync(command, args).error === undefined

/** Looks for the programs on the PATH, and reports the missing ones. */
export const findTools = (): { readonly wrk: boolean; readonly etcd: boolean } => {
  const wrk = canRun("wrk", "--version")
  const etcd = readEtcdVersion() !== undefined && canRun("go", "version")
  const advise = (tool: string, packages: ReadonlyArray<string>) =>
    console.error(`${tool} is missing and skipped: apt-get install ${packages.join(" ")}, or use --install`)
  if (!wrk) advise("wrk", wrkPackages)
  if (!etcd) advise("etcd (or Go)", etcdPackages)
  return { wrk, etcd }
}

/** Throws if `wrk` is missing. */
export const needWrk = (section: string): void => {
  if (canRun("wrk", "--version")) return
  throw new Error(`${section} needs wrk: apt-get install ${wrkPackages.join(" ")}, or use --install`)
}

export const installTools = (): void => {
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" }
  const packages = [...wrkPackages, ...etcdPackages, ...redisPackages, ...meterPackages]
  const install = ["install", "-y", "-q", "--no-install-recommends", ...packages]
  for (const args of [["update", "-q"], install]) execFileSync("apt-get", args, { stdio: ["ignore", 2, 2], env })
}
