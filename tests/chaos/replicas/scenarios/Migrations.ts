/** Changes of the settings and of the program, by rolling restarts. */
import { readOutput, shareKeys, until } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { readCluster } from "../Calls.ts"
import { dataDirIn, httpFlags, makeSecret, patienceMs } from "../Fleet.ts"
import { electionTimeoutMs, type Scenario, type Trial } from "../Trial.ts"
import { rollOut } from "./Replacements.ts"

/** Restarts each replica with its disk, and with the fleet's current command and secret. */
const restartEach = (trial: Trial, name: string, keepsHosts: boolean): Promise<void> =>
  trial.measureGaps(name, async () => {
    const { fleet } = trial
    for (const old of fleet.running) {
      const { host, volume } = old
      await fleet.stop("SIGTERM", old)
      await fleet.waitUntilReady(fleet.start(keepsHosts ? { host, volume } : { volume }))
    }
    await trial.waitUntilServing()
  })

const tryOldSecret = async (trial: Trial, oldSecret: string): Promise<void> => {
  const { fleet } = trial
  const { running, secret: current } = fleet
  const logLengths = running.map((replica) => replica.readLog().length)
  fleet.secret = oldSecret
  const outdated = fleet.start()
  fleet.secret = current
  await until(`all logs say "wrong secret"`, patienceMs, () => {
    const logs = [outdated.readLog(), ...running.map((replica, i) => replica.readLog().slice(logLengths[i]))]
    return logs.every((log) => log.includes("wrong secret")) || undefined
  }, 200)
  await sleep(5 * electionTimeoutMs)
  const { clusterId, nodeId } = await readCluster(outdated)
  const { members } = await readCluster(await trial.findLeader(running))
  const isRefused = clusterId === null && members.every(({ id }) => id !== nodeId) && !await fleet.isReady(outdated)
  trial.check(isRefused, "a replica with only the old secret was admitted")
  for (const replica of fleet.running) {
    const log = replica.readLog()
    trial.check(!log.includes(oldSecret) && !log.includes(current), `${replica.host.name} has logged a secret`)
  }
  await fleet.stop("SIGTERM", outdated)
}

export const secret: Scenario = {
  description: "the secret changes by two rolling restarts; then the old one is refused",
  run: async (trial) => {
    const { fleet } = trial
    const [oldSecret, newSecret] = [fleet.secret, makeSecret()]
    await trial.found()
    fleet.secret = `${newSecret},${oldSecret}`
    await restartEach(trial, "new,old", false)
    fleet.secret = newSecret
    await restartEach(trial, "new", false)
    await tryOldSecret(trial, oldSecret)
    await trial.waitUntilServing([fleet.start()])
  }
}

/** Makes a cluster of the last release by hand. */
const startOldCluster = async (trial: Trial): Promise<void> => {
  const { fleet } = trial
  const program = [process.execPath, trial.setup.oldProgram] as const
  const volumes = [fleet.makeVolume(), fleet.makeVolume(), fleet.makeVolume()]
  for (const volume of volumes) await readOutput([...program, "init", "--data-dir", dataDirIn(volume)])
  shareKeys(volumes.map(dataDirIn))
  for (const volume of volumes) {
    const [first] = fleet.running
    const entry = first === undefined ? ["--bootstrap"] : ["--join", `${first.host.ip}:12000`]
    await fleet.waitUntilReady(fleet.start({
      volume,
      command: ({ ip }) => [...program, "start", ...httpFlags, "--raft", `${ip}:12000`, ...entry]
    }))
  }
  await trial.waitUntilServing()
  await trial.audit()
}

export const upgrade: Scenario = {
  description: "a hand-made cluster of the last release moves to this mode node by node; then all are replaced",
  usesStart: true,
  needsOldProgram: true,
  run: async (trial) => {
    await startOldCluster(trial)
    await restartEach(trial, "upgrade", true)
    await trial.audit()
    await trial.measureGaps("replacements", async () => {
      await rollOut(trial, "stop first", [])
      await trial.waitUntilServing()
    })
  }
}
