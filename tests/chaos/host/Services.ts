/** Starts rude services, gives them habits, and checks that their nodes work meanwhile. */
import { until } from "@distkv/harness"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { call } from "../replicas/Calls.ts"
import { patienceMs, type Replica, type Stop } from "../replicas/Fleet.ts"
import type { Trial } from "../replicas/Trial.ts"
import { type Habit, habitPort, type Manners } from "./Habits.ts"

/** Founds a cluster of three. The second has its node in a thread. */
export const found = async (trial: Trial, manners: Partial<Manners> = {}): Promise<ReadonlyArray<Replica>> => {
  const replicas = trial.fleet.startAll([false, true, false].map((thread) => {
    const volume = trial.fleet.makeVolume()
    const all: Manners = { thread, habits: [], closes: true, ...manners }
    writeFileSync(join(volume, "manners.json"), JSON.stringify(all))
    return { volume }
  }))
  await trial.waitUntilServing()
  await trial.audit()
  return replicas
}

/** Resolves when the habit has begun in all of them or, with `ms`, when it has ended. */
export const give = async (
  trial: Trial,
  habit: Habit,
  ms?: number,
  replicas: ReadonlyArray<Replica> = trial.fleet.running
): Promise<void> => {
  await Promise.all(replicas.map(async ({ host }) => {
    trial.fleet.note(`${host.name} begins ${habit}`)
    await (await fetch(`http://${host.ip}:${habitPort}/${habit}${ms === undefined ? "" : `?ms=${ms}`}`)).text()
  }))
}

export const readMetric = async (replica: Replica, name: string): Promise<number> => {
  const { text } = await call(replica, "/metrics", 10_000)
  const value = new RegExp(`^distkv_${name} (\\S+)`, "m").exec(text)?.[1]
  if (value === undefined) throw new Error(`${replica.host.name} has no metric ${name}`)
  return Number(value)
}

/** Waits for more writes than a log keeps, and until each node has checkpointed and measured its free space again. */
export const awaitWork = async ({ fleet, writes }: Trial): Promise<void> => {
  const wanted = writes.acknowledged.length + 50
  await Promise.all([
    until("writes go on", patienceMs, () => writes.acknowledged.length >= wanted || undefined),
    ...fleet.running.flatMap((replica) =>
      ["storage_checkpoints_total", "storage_available_bytes"].map(async (name) => {
        const before = await readMetric(replica, name)
        const hasChanged = async () => await readMetric(replica, name) !== before || undefined
        await until(`${name} of ${replica.host.name} changes`, patienceMs, hasChanged, 500)
      })
    )
  ])
}

/** Stops a service, lets the others work, and starts it on its volume, under its name, at another address. */
export const move = async (trial: Trial, replica: Replica, how: Stop): Promise<Replica> => {
  const { host: { name, number }, volume } = replica
  await trial.fleet.stop(how, replica)
  await awaitWork(trial)
  const moved = trial.fleet.start({ volume, host: { name, number: number + 10 } })
  await trial.waitUntilServing()
  await trial.audit()
  return moved
}
