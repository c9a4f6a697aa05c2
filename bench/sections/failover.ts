/** How long writes pause after the leader is killed or frozen, beside etcd. Both have their default settings. */
import { drawPort, maximum, minimum, until } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { setTimeout as sleep } from "node:timers/promises"
import { etcdWithoutGenerator, readEtcdVersion } from "../clusters/EtcdCluster.ts"
import { defaultLimitMs } from "../clusters/Limits.ts"
import { servers } from "../clusters/Servers.ts"
import { nodeIds } from "../clusters/Services.ts"
import type { Restarting } from "../Contender.ts"
import { failures, findPauseRatio, type Pause, type Row, selectPauses } from "../failover/Pauses.ts"
import { connectClient, connectEtcd, connectRedis, type Writer } from "../failover/Writers.ts"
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
/** A leader that has replaced a silent one cannot be suspected early for ten election timeouts. */
const restMs = 11_000

interface System {
  readonly cluster: Restarting
  readonly connect: () => Promise<ReadonlyArray<Writer>>
}

const systems = {
  distkv: async (folder: string, nodes: number): Promise<System> => {
    const ports = new Map<string, number>()
    for (const id of nodeIds(nodes)) ports.set(id, await drawPort())
    const cluster = servers(folder, {
      name: "distkv",
      nodes,
      flagsOf: (id) => ["--redis", `127.0.0.1:${ports.get(id)}`]
    })
    const connect = (): Promise<ReadonlyArray<Writer>> =>
      Promise.all([connectClient(cluster.addresses("all")), connectRedis(ports.get(cluster.ids()[1]!)!)])
    return { cluster, connect }
  },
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
const failOnce = async (system: System, failure: Row["failure"]): Promise<ReadonlyArray<Pause>> => {
  const { cluster, connect } = system
  await cluster.ready()
  const leader = cluster.processes()[0]!
  const writers = await connect()
  try {
    for (const { write } of writers) await write("first")
    for (const end = performance.now() + loadMs * (1 + Math.random()); performance.now() < end;) {
      await Promise.all([sleep(writeEveryMs), ...writers.map(({ write }) => write("before"))])
    }
    await cluster.ready()
    if (cluster.ids()[0] !== leader.name) return await failOnce(system, failure)
    process.kill(leader.pid, failure === "killed" ? "SIGKILL" : "SIGSTOP")
    const pauses = await Promise.all(writers.map(measurePause))
    if (failure === "frozen") process.kill(leader.pid, "SIGCONT")
    else await cluster.kill(leader.name).then(() => cluster.restart(leader.name))
    return pauses.map((pause) => ({ ...pause, failure, voters: cluster.ids().length }))
  } finally {
    for (const { close } of writers) await close()
  }
}

const conclude = (all: ReadonlyArray<Pause>): Findings => {
  const rows = all.filter((one) => selectPauses(all, one)[0] === one).map((row) => {
    const pauses = selectPauses(all, row)
    const times = pauses.map(({ ms }) => ms)
    const errors = pauses.reduce((sum, one) => sum + one.errors, 0)
    const figures = [times.length, median(times), minimum(times), maximum(times), errors].map(whole)
    const ratio = findPauseRatio(row)(all)?.value.toFixed(2) ?? ""
    return [`${row.failure}, ${row.voters} voters`, row.contender, ...figures, ratio]
  })
  const heads = ["leader", "", "failures", "median ms", "least", "most", "failed writes", "/ etcd"]
  return {
    notes: [
      `a write begins every ${writeEveryMs} ms; the pause lasts from the signal until one of them is acknowledged`,
      "client: the public client with all endpoints; redis: one connection to a follower; etcd: JSON at a follower"
    ],
    tables: [{ title, heads, rows }, compareWithTargets("failover", encryption, all)],
    charts: [],
    raw: all
  }
}

const run = async (testbed: Testbed, options: Options): Promise<void> => {
  const { only, quick, rounds = quick ? 1 : 9, voters: sizes = quick ? [3] : [3, 5] } = options
  if (sizes.some((voters) => voters < 3)) throw new Error("--voters: a failover needs at least 3")
  const names = select("--only", ["distkv", "etcd"], only)
    .filter((name) => name !== "etcd" || readEtcdVersion() !== undefined)
  const chosen = select("--rows", failures, options.rows)
  const { print, save } = reporter("failover", title, options)
  const pauses: Array<Pause> = []
  for (const voters of sizes) {
    for (const name of names) {
      const system = await systems[name](testbed.makePath(`failover-${name}-${voters}`), voters)
      await testbed.start([system.cluster])
      for (let round = 0; round < rounds; round++) {
        for (const failure of chosen) {
          pauses.push(...await failOnce(system, failure))
          if (failure === "frozen" && name === "distkv") await sleep(restMs)
        }
        save(conclude(pauses))
      }
      await testbed.stop(system.cluster)
    }
  }
  print(save(conclude(pauses)))
}

export const failover: Section = {
  name: "failover",
  title,
  about: "the pause after a killed and a frozen leader, for the client and Redis' protocol, beside etcd",
  run: (options) => withTestbed(options, (testbed) => run(testbed, options))
}
