/** How long writes pause after the leader is killed or frozen, beside etcd. Both have their default settings. */
import { checkOut, drawPort, maximum, minimum, until } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { setTimeout as sleep } from "node:timers/promises"
import { etcdWithoutGenerator, readEtcdVersion } from "../clusters/EtcdCluster.ts"
import { defaultLimitMs } from "../clusters/Limits.ts"
import { servers } from "../clusters/Servers.ts"
import { nodeIds } from "../clusters/Services.ts"
import type { Restarting } from "../Contender.ts"
import { failures, findPauseRatio, type Pause, type Row, selectPauses } from "../failover/Pauses.ts"
import { connectClient, connectEtcd, connectHttp, connectRedis, embedNode, type Writer } from "../failover/Writers.ts"
import { type Options, select } from "../Options.ts"
import { type Findings, reporter } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { type Testbed, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"

const title = "Failover"
const writeEveryMs = 10
/** The load before a failure lasts one to two times this, so that failures fall anywhere between two heartbeats. */
const loadMs = 1000
/** A leader allows an early election only once the last one, and its followers' late answers, are this long ago. */
const restMs = 12_000

interface System {
  readonly cluster: Restarting
  /** The writers for one failure. */
  readonly connect: () => Promise<ReadonlyArray<Writer>>
  /** Starts the writer that stays for all failures. */
  readonly embed?: () => Promise<Writer>
}

const makeDistKv = async (folder: string, nodes: number, program?: string): Promise<System> => {
  const ports = new Map<string, number>()
  for (const id of nodeIds(nodes)) ports.set(id, await drawPort())
  const cluster = servers(folder, {
    name: "distkv",
    nodes,
    flagsOf: (id) => ["--redis", `127.0.0.1:${ports.get(id)}`],
    ...program !== undefined && { programOf: () => [process.execPath, program] }
  })
  const connect = async (): Promise<ReadonlyArray<Writer>> => {
    const [addresses, follower] = [cluster.addresses("all"), cluster.ids()[1]!]
    return [await connectClient(addresses), connectHttp(addresses[1]!), await connectRedis(ports.get(follower)!)]
  }
  return { cluster, connect, embed: () => embedNode(`${folder}-embedded`, cluster) }
}

const systems = {
  distkv: (folder: string, nodes: number): Promise<System> => makeDistKv(folder, nodes),
  release: (folder: string, nodes: number, { against }: Options): Promise<System> =>
    makeDistKv(folder, nodes, checkOut(against!).program),
  etcd: async (folder: string, nodes: number): Promise<System> => {
    const cluster = etcdWithoutGenerator(folder, nodes)
    return { cluster, connect: async () => [connectEtcd(cluster.endpoints("all")[1]!)] }
  }
}

/** Begins writes at a fixed rate until one is acknowledged. So one that went to the failed leader delays nothing. */
const measurePause = async ({ name, write }: Writer): Promise<Pick<Pause, "contender" | "ms" | "errors">> => {
  const began = performance.now()
  let [sent, errors] = [0, 0]
  let firstMs: number | undefined
  // A signal takes a moment, in which the old leader could still answer.
  await sleep(writeEveryMs)
  const ms = await until(`${name} acknowledges a write`, defaultLimitMs, () => {
    write(`after-${sent++}`).then(() => firstMs ??= performance.now() - began, () => errors++)
    return firstMs
  }, writeEveryMs)
  return { contender: name, ms, errors }
}

/** Makes the leader fail once, and brings it back. */
const failOnce = async (
  system: System,
  failure: Row["failure"],
  embedded: Writer | undefined
): Promise<ReadonlyArray<Pause>> => {
  const { cluster, connect } = system
  await cluster.ready()
  const leader = cluster.processes()[0]!
  const connected = await connect()
  const writers = embedded === undefined ? connected : [...connected, embedded]
  try {
    for (const { write } of writers) await write("first")
    for (const end = performance.now() + loadMs * (1 + Math.random()); performance.now() < end;) {
      await Promise.all([sleep(writeEveryMs), ...writers.map(({ write }) => write("before"))])
    }
    await cluster.ready()
    if (cluster.ids()[0] !== leader.name) return await failOnce(system, failure, embedded)
    process.kill(leader.pid, failure === "killed" ? "SIGKILL" : "SIGSTOP")
    const pauses = await Promise.all(writers.map(measurePause))
    if (failure === "frozen") process.kill(leader.pid, "SIGCONT")
    else await cluster.kill(leader.name).then(() => cluster.restart(leader.name))
    return pauses.map((pause) => ({ ...pause, failure, voters: cluster.ids().length }))
  } finally {
    for (const { close } of connected) await close()
  }
}

const conclude = (all: ReadonlyArray<Pause>): Findings => {
  const rows = all.filter((one) => selectPauses(all, one)[0] === one).map((row) => {
    const pauses = selectPauses(all, row)
    const times = pauses.map(({ ms }) => ms)
    const errors = pauses.reduce((sum, one) => sum + one.errors, 0)
    const figures = [times.length, median(times), minimum(times), maximum(times), errors].map(whole)
    const ratio = findPauseRatio(row)(all)?.value.toFixed(2) ?? ""
    const name = row.release === undefined ? row.contender : `${row.contender}, servers of ${row.release}`
    return [`${row.failure}, ${row.voters} voters`, name, ...figures, ratio]
  })
  const heads = ["leader", "", "failures", "median ms", "least", "most", "failed writes", "/ etcd"]
  return {
    notes: [
      `a write begins every ${writeEveryMs} ms; the pause lasts from the signal until one of them is acknowledged`,
      "client: the public client with all endpoints; embedded: a node without a vote in the benchmark's process",
      "http: requests to a follower; redis: one connection to a follower; etcd: JSON at a follower"
    ],
    tables: [{ title, heads, rows }, compareWithTargets("failover", encryption, all)],
    charts: [],
    raw: all
  }
}

const run = async (testbed: Testbed, options: Options): Promise<void> => {
  const { only, quick, rounds = quick ? 1 : 9, voters: sizes = quick ? [3] : [3, 5] } = options
  if (sizes.some((voters) => voters < 3)) throw new Error("--voters: a failover needs at least 3")
  const names = select("--only", ["distkv", "release", "etcd"], only)
    .filter((name) => name !== "release" || options.against !== undefined)
    .filter((name) => name !== "etcd" || readEtcdVersion() !== undefined)
  const chosen = select("--rows", failures, options.rows)
  const { print, save } = reporter("failover", title, options)
  const pauses: Array<Pause> = []
  for (const voters of sizes) {
    for (const name of names) {
      const system = await systems[name](testbed.makePath(`failover-${name}-${voters}`), voters, options)
      await testbed.start([system.cluster])
      const embedded = await system.embed?.()
      const release = name === "release" ? options.against : undefined
      try {
        for (let round = 0; round < rounds; round++) {
          for (const failure of chosen) {
            if (failure === "frozen" && name !== "etcd") await sleep(restMs)
            for (const pause of await failOnce(system, failure, embedded)) pauses.push({ ...pause, release })
          }
          save(conclude(pauses))
        }
      } finally {
        await embedded?.close()
      }
      await testbed.stop(system.cluster)
    }
  }
  print(save(conclude(pauses)))
}

export const failover: Section = {
  name: "failover",
  title,
  about: "the pause after a killed and a frozen leader, for each way to call distkv, beside etcd",
  run: (options) => withTestbed(options, (testbed) => run(testbed, options))
}
