/** The conditions under which the careless callers work, beside the faults of single nodes. */
import { DistKv } from "@distkv/core"
import { Array as Arr, Effect } from "effect"
import type { ClientSite } from "../ClientSite.ts"
import { type Fault, members } from "../Faults.ts"
import type { Callers } from "./Callers.ts"

/** Repeats an action until the returned function is called. */
const repeat = ({ cluster: { world } }: ClientSite, pauseMs: number, action: () => void): () => void => {
  let isOver = false
  const step = (): void => {
    if (isOver) return
    action()
    world.after(pauseMs, step)
  }
  step()
  return () => (isOver = true)
}

/** Makes a call in the leader's own process. It is only load, so its error does not matter. */
const callAtLeader = (
  { cluster }: ClientSite,
  call: (kv: DistKv["Service"]) => Effect.Effect<unknown, unknown>
): void => {
  const leader = cluster.leader()
  if (leader !== null) cluster.node(leader).fork(Effect.ignore(DistKv.use(call)))
}

/** Slows a device of each node, until the returned function is called. */
const slowDevices = ({ cluster }: ClientSite, device: "logDevice" | "stateDevice", ms: number): () => void => {
  const all = members.map((id) => cluster.node(id).disk[device].faults)
  const before = all[0]!.minDelayMs
  for (const faults of all) faults.minDelayMs = ms
  return () => all.forEach((faults) => (faults.minDelayMs = before))
}

const endAll = (...ends: ReadonlyArray<() => void>) => (): void => ends.forEach((end) => end())

export const listHardships = (callers: ReadonlyArray<Callers>): Record<string, Fault> => ({
  "late replies": ({ random, wires }, id) => {
    wires.get(id)!.replyDelayMs = random.between(200, 3000)
    return () => (wires.get(id)!.replyDelayMs = 0)
  },
  "compactions": (site) =>
    endAll(
      slowDevices(site, "logDevice", 20),
      repeat(site, 40, () =>
        callAtLeader(site, (kv) =>
          Effect.flatMap(kv.status, ({ revision }) => kv.compact(revision))))
    ),
  "an import in little memory": (site) => {
    let batch = 0
    const listRows = (n: number) => Arr.makeBy(30, (i) => [`rows/${n % 10}/${i}`, `${n} ${i}`] as const)
    return endAll(
      slowDevices(site, "stateDevice", 300),
      repeat(site, 30, () => callAtLeader(site, (kv) => kv.setMany(listRows(batch++))))
    )
  },
  "a flood of writes": (site) => {
    const value = "x".repeat(2000)
    const flood = (kv: DistKv["Service"]) =>
      Effect.forEach(Arr.range(1, 50), () => Effect.ignore(kv.set("flood", value, { timeout: 500 })), {
        concurrency: "unbounded"
      })
    return endAll(slowDevices(site, "logDevice", 30), repeat(site, 20, () => callAtLeader(site, flood)))
  },
  "a flood of reads": (site, id) => {
    site.wires.get(id)!.spacingMs = 10
    return endAll(() => (site.wires.get(id)!.spacingMs = 0), repeat(site, 4, () => callers[0]!.read()))
  },
  "a restart of all nodes": ({ cluster }) => {
    for (const id of members) cluster.node(id).crash()
    return () => members.forEach((id) => cluster.node(id).keepUp())
  }
})
