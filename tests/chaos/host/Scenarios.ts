/** The scenarios of a rude host. Each is audited for lost writes, two holders of one lock, and nodes that stop. */
import { describeError, system } from "@distkv/harness"
import { readdirSync, readFileSync, statSync } from "node:fs"
import { join } from "node:path"
import { dataDirIn } from "../replicas/Fleet.ts"
import type { Scenario } from "../replicas/Trial.ts"
import { awaitWork, found, give, move, readMetric } from "./Services.ts"

const pool: Scenario = {
  description: "libuv's pool is full from before the start until after the close, while nodes die and move",
  run: async (trial) => {
    await found(trial, { habits: ["fillPool"] })
    await move(trial, await trial.findLeader(), "power loss")
    for (const replica of trial.fleet.running.slice(0, 2)) {
      const installed = await readMetric(await move(trial, replica, "SIGTERM"), "snapshots_installed_total")
      trial.check(installed > 0, `${replica.host.name} has caught up without a snapshot`)
    }
  }
}

const loop: Scenario = {
  description: "the event loops are blocked now and then, and later in every turn",
  run: async (trial) => {
    const replicas = await found(trial)
    await give(trial, "blockSometimes", 10_000)
    await awaitWork(trial)
    await give(trial, "blockEveryTurn", 25_000, replicas.slice(0, 2))
    await awaitWork(trial)
  }
}

const files: Scenario = {
  description: "the services copy their data directories and fork, and then exit without closing",
  run: async (trial) => {
    const replicas = await found(trial, { closes: false })
    await give(trial, "copyDirectory")
    await give(trial, "fork")
    await awaitWork(trial)
    system("ip", "link", "set", "lo", "up")
    for (const { host, volume } of replicas) {
      const second = await trial.fleet.operate("start", "--data-dir", dataDirIn(volume)).catch(describeError)
      trial.check(second.includes("is in use by"), `a second process on the directory of ${host.name}: ${second}`)
      const inherited = readFileSync(join(volume, "inherited"), "utf8")
      trial.check(!inherited.includes(dataDirIn(volume)), `a child of ${host.name} has inherited:\n${inherited}`)
    }
    await trial.fleet.stop("SIGTERM", ...replicas)
    trial.fleet.startAll(replicas)
    await trial.waitUntilServing()
  }
}

const descriptors: Scenario = {
  description: "the services use up their descriptors, for longer than a commit may take",
  run: async (trial) => {
    const [first] = await found(trial)
    const before = await readMetric(first!, "storage_checkpoints_total")
    await give(trial, "takeDescriptors", 15_000)
    const made = await readMetric(first!, "storage_checkpoints_total") - before
    trial.check(made >= 5, `only ${made} checkpoints were made without descriptors`)
    await awaitWork(trial)
  }
}

const state: Scenario = {
  description: "working directory, umask, environment, signals, prototypes and Date are changed",
  run: async (trial) => {
    await found(trial, { habits: ["clearUmask", "clearEnvironment", "takeSignals", "changeGlobals", "stopDate"] })
    await give(trial, "changeDirectory")
    await move(trial, await trial.findLeader(), "SIGKILL")
    for (const { volume } of trial.fleet.running) {
      for (const name of readdirSync(volume, { recursive: true, encoding: "utf8" })) {
        const mode = statSync(join(volume, name), { throwIfNoEntry: false })?.mode ?? 0
        trial.check(!name.startsWith("data") || (mode & 0o022) === 0, `other users may write to ${name}`)
        trial.check(!/^elsewhere.*\//.test(name), `${name} was written to the new working directory`)
      }
    }
  }
}

export const scenarios: ReadonlyMap<string, Scenario> = new Map(
  Object.entries({ pool, loop, files, descriptors, state })
)
