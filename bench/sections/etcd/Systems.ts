/** distkv with `--etcd`, and etcd: two clusters that the same Go program calls. */
import { type Command, readOutput, Violation } from "@distkv/harness"
import { buildGenerator, etcd, readEtcdVersion } from "../../clusters/EtcdCluster.ts"
import { longLimitMs } from "../../clusters/Limits.ts"
import { servers } from "../../clusters/Servers.ts"
import type { At, LoadResult, Restarting } from "../../Contender.ts"
import type { Options } from "../../Options.ts"
import type { Testbed } from "../../Rounds.ts"

export type Flags = Readonly<Record<string, string | number | boolean>>

export interface System {
  readonly name: "distkv" | "etcd"
  readonly cluster: Restarting
  /** The load generator with these flags. */
  readonly command: (at: At, flags: Flags) => Command
}

/** The size of a Kubernetes object. */
export const valueBytes = 2000

export const generate = ({ command }: System, at: At, flags: Flags): Promise<string> =>
  readOutput(command(at, flags), { timeout: longLimitMs })

export const measure = async (system: System, at: At, flags: Flags): Promise<LoadResult> =>
  JSON.parse(await generate(system, at, flags)) as LoadResult

export const fill = (system: System, keys: number): Promise<string> =>
  generate(system, "leader", { fill: true, clients: 16, keys })

/** Provides the selected systems, started with empty data, while `use` runs. `etcdFlags` replace a raised quota. */
export const withSystems = async (
  testbed: Testbed,
  { only }: Options,
  name: string,
  use: (systems: ReadonlyArray<System>) => Promise<void>,
  etcdFlags?: Array<string>
): Promise<void> => {
  const generator = testbed.makePath("etcd-load")
  await buildGenerator(generator)
  const own = servers(testbed.makePath(`distkv-${name}`), { name: "distkv", startFlags: ["--etcd"] })
  const other = etcd(testbed.makePath(`etcd-${name}`), 3, etcdFlags)
  const makeCommand = (endpoints: (at: At) => ReadonlyArray<string>): System["command"] => (at, flags) => [
    generator,
    ...Object.entries({ endpoints: endpoints(at).join(","), "value-bytes": valueBytes, ...flags })
      .map(([flag, value]) => `-${flag}=${value}`)
  ]
  const all: ReadonlyArray<System> = [
    { name: "distkv", cluster: own, command: makeCommand(own.addresses) },
    { name: "etcd", cluster: other, command: makeCommand(other.endpoints) }
  ]
  const hasEtcd = readEtcdVersion() !== undefined
  if (!hasEtcd) console.error("etcd is missing and skipped: put it on the PATH, or use --install")
  const systems = all.filter((one) => (only?.includes(one.name) ?? true) && (hasEtcd || one.name !== "etcd"))
  if (systems.length === 0) throw new Violation("no contender is selected and available: there are distkv and etcd")
  for (const { cluster } of systems) await testbed.start([cluster])
  await use(systems)
  for (const { cluster } of systems) await testbed.stop(cluster)
}
