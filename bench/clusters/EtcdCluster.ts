/** Three etcd nodes on loopback with data on disk, called by etcd's Go client. */
import { drawPort, end, type EtcdMember, pidOf, readOutput, spawnEtcd, until } from "@distkv/harness"
import { type ChildProcess, spawnSync } from "node:child_process"
import { mkdirSync, readdirSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { type At, type Contender, type Level, type LoadResult, type Restarting, roundClients } from "../Contender.ts"
import { formatKey } from "../load/Callers.ts"
import { defaultLimitMs, longLimitMs } from "./Limits.ts"

/** The Debian packages of etcd, the sources of its client library, and Go. */
export const packages = ["etcd-server", "golang-go", "golang-etcd-server-dev"]

const goPath = "/usr/share/gocode"

/** The version of the first `etcd` on the PATH, which is the one that runs; undefined if there is none. */
export const readEtcdVersion = (): string | undefined =>
  /^etcd Version: (\S+)/m.exec(spawnSync("etcd", ["--version"], { encoding: "utf8" }).stdout ?? "")?.[1]

interface Ports {
  readonly name: string
  readonly client: number
  readonly peer: number
}

interface Member extends Ports {
  readonly child: ChildProcess
}

interface MaintenanceStatus {
  readonly header: { readonly member_id: string }
  readonly leader?: string
}

export interface EtcdCluster extends Restarting {
  /** `host:port` for its clients, the leader's first. */
  readonly endpoints: (at: At) => ReadonlyArray<string>
  /** The load generator's program. */
  readonly generator: string
  /** The peer ports. */
  readonly peerPorts: () => ReadonlyArray<number>
}

/** Builds the load generator, which uses etcd's Go client, as the file `generator`. */
export const buildGenerator = async (generator: string): Promise<void> => {
  mkdirSync(dirname(generator), { recursive: true })
  const folder = join(import.meta.dirname, "..", "load", "etcd-load")
  const sources = readdirSync(folder).map((name) => join(folder, name))
  const cache = join(tmpdir(), "distkv-bench-go-cache")
  const env = { ...process.env, GO111MODULE: "off", GOPATH: goPath, GOCACHE: cache }
  await readOutput(["go", "build", "-o", generator, ...sources], { env })
}

/** The leader, if all members agree on it. */
const findLeader = async (members: ReadonlyArray<Member>): Promise<Member | undefined> => {
  const answers = await Promise.all(members.map(async ({ client }) => {
    const url = `http://127.0.0.1:${client}/v3/maintenance/status`
    const response = await fetch(url, { method: "POST", body: "{}", signal: AbortSignal.timeout(2_000) })
    return await response.json() as MaintenanceStatus
  }))
  const named = answers[0]?.leader
  if (named === undefined || !answers.every((answer) => answer.leader === named)) return undefined
  return members[answers.findIndex(({ header }) => header.member_id === named)]
}

/** True if a linearizable read on this member finds the first key. Fails if it does not listen yet. */
const canRead = async ({ client }: Member): Promise<boolean> => {
  const key = Buffer.from(formatKey(0)).toString("base64")
  const url = `http://127.0.0.1:${client}/v3/kv/range`
  const response = await fetch(url, { method: "POST", body: JSON.stringify({ key }) })
  return response.ok && (await response.json() as { readonly count?: string }).count === "1"
}

const known = new Map<string, EtcdCluster>()

/** Returns the same cluster for the same folder, so that the sections of a quick run share it. */
export const etcd = (folder: string, nodes = 3, flags = ["--quota-backend-bytes", "8000000000"]): EtcdCluster => {
  const cluster = known.get(folder) ?? make(folder, nodes, flags)
  known.set(folder, cluster)
  return cluster
}

/** A cluster with etcd's default settings that needs no Go, and so can neither be filled nor be a contender. */
export const etcdWithoutGenerator = (folder: string, nodes: number): EtcdCluster => make(folder, nodes, [], false)

const make = (folder: string, nodes: number, flags: ReadonlyArray<string>, hasGenerator = true): EtcdCluster => {
  let members: Array<Member> = []
  const locate = ({ client, name, peer }: Ports): EtcdMember => ({
    name,
    dataDir: join(folder, name),
    url: `http://127.0.0.1:${client}`,
    peer: `127.0.0.1:${peer}`
  })
  const launch = (one: Ports, all: ReadonlyArray<Ports>): Member => ({
    ...one,
    child: spawnEtcd(locate(one), all.map(locate), flags)
  })
  let leader: Member | undefined
  const generator = join(folder, "etcd-load")
  const ordered = () => [
    ...members.filter((member) => member === leader),
    ...members.filter((member) => member !== leader)
  ]
  const endpoints = (at: At) => ordered().slice(0, at === "all" ? nodes : 1).map(({ client }) => `127.0.0.1:${client}`)
  return {
    name: "etcd",
    generator,
    endpoints,
    peerPorts: () => members.map(({ peer }) => peer),
    folders: () => members.map(({ name }) => join(folder, name)),
    start: async () => {
      mkdirSync(folder, { recursive: true })
      if (hasGenerator) await buildGenerator(generator)
      const names = Array.from({ length: nodes }, (_, i) => `e${i + 1}`)
      const ports = await Promise.all(Array.from({ length: 2 * nodes }, drawPort))
      const all = names.map((name, i): Ports => ({ name, client: ports[i] ?? 0, peer: ports[i + nodes] ?? 0 }))
      members = all.map((one) => launch(one, all))
    },
    ids: () => ordered().map(({ name }) => name),
    kill: async (id) => {
      const member = members.find(({ name }) => name === id)
      if (member !== undefined) await end(member.child)
    },
    restart: async (id) => {
      const at = members.findIndex(({ name }) => name === id)
      const member = members[at]
      if (member === undefined) throw new Error(`etcd has no member ${id}`)
      const { client } = member
      members[at] = launch(member, members)
      const listens = async () => (await fetch(`http://127.0.0.1:${client}/version`)).ok ? true : undefined
      await until(`${id} listens`, longLimitMs, listens, 10)
    },
    serves: async () => {
      await Promise.all(
        members.map((member) =>
          until(
            `${member.name} answers a linearizable read`,
            longLimitMs,
            async () => await canRead(member) ? true : undefined,
            10
          )
        )
      )
    },
    ready: async () => {
      leader = await until("etcd elects a leader", defaultLimitMs, () => findLeader(members), 50)
    },
    fill: async (keys, valueBytes, from = 0) => {
      await readOutput([
        generator,
        `-endpoints=${endpoints("leader").join(",")}`,
        "-fill",
        `-from=${from}`,
        "-clients=16",
        `-keys=${keys}`,
        `-value-bytes=${valueBytes}`
      ])
    },
    processes: () => ordered().map(({ child, name }) => ({ name, pid: pidOf(child) })),
    stop: async () => {
      await Promise.all(members.map(({ child }) => end(child)))
      members = []
    }
  }
}

/** etcd under its own Go client. */
export const etcdContender = (cluster: EtcdCluster, at: At): Contender => ({
  name: at === "leader" ? "etcd" : "etcd, spread",
  describe: `three etcd nodes, its Go client at ${at === "leader" ? "the leader" : "all three"}`,
  clusters: [cluster],
  load: async (level: Level, ms: number): Promise<LoadResult> =>
    JSON.parse(
      await readOutput([
        cluster.generator,
        `-endpoints=${cluster.endpoints(at).join(",")}`,
        `-clients=${roundClients(level.clients, cluster.endpoints(at).length)}`,
        `-duration=${ms}ms`,
        `-keys=${level.keys}`,
        `-prefix=${level.prefix}`,
        `-value-bytes=${level.valueBytes}`,
        `-reads=${level.reads}`,
        `-lock=${level.lock ?? ""}`,
        `-serializable=${level.consistency === "stale"}`
      ])
    ) as LoadResult
})
