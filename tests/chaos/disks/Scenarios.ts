/** The scenarios of `npm run chaos -- disks`. */
import { maximum, until } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { atLeast, info } from "../run/Report.ts"
import { secondsSince } from "../sandbox/Sandbox.ts"
import { fillUp, playFilling } from "./Filling.ts"
import { playStalled, playStarved, playThrottled } from "./SlowScenarios.ts"
import { type Layout, patienceMs, type Trial } from "./Trial.ts"
import { MiB, readFreeBytes } from "./Volumes.ts"
import { judgeWrites, underWrites } from "./Writers.ts"

export interface Scenario extends Layout {
  readonly description: string
  readonly volumeMiB: number
  readonly run: (trial: Trial) => Promise<void>
}

const largeBytes = 256 * 1024

/** Runs a step under small writes, none of which may fail. */
const underSmallWrites = async (trial: Trial, name: string, body: () => Promise<unknown>): Promise<void> => {
  const write = (writer: number, count: number): Promise<string> =>
    sleep(20).then(() => trial.writers.set([`own/${name}/${writer}/${count}`], 100))
  trial.figures.push(
    ...judgeWrites("small writes meanwhile", await trial.step(name, () => underWrites(4, write, body)))
  )
}

/** Fills in ever smaller steps, because a volume shows a write in full only after a checkpoint. */
const fillTo = async ({ figures, running, setup, writers }: Trial, share: number): Promise<void> => {
  const findUsedMiB = (): number => setup.volumeMiB - maximum([...running].map(readFreeBytes)) / MiB
  for (let key = 0; findUsedMiB() < share * setup.volumeMiB; await sleep(1500)) {
    const last = key + (share * setup.volumeMiB - findUsedMiB()) / 2 * MiB / largeBytes + 8
    while (key < last) await Promise.all([0, 1, 2, 3].map(() => writers.insist([`bulk/${key++}`], largeBytes)))
  }
  figures.push(info("use of the emptiest volume", 100 * findUsedMiB() / setup.volumeMiB, "%"))
}

const playHealing = async (trial: Trial): Promise<void> => {
  const { cluster: { nodes }, kv, writers } = trial
  const [returning, replaced, empty] = [nodes[1]!, nodes[2]!, nodes[3]!]
  await trial.step("filling to 70 %", () => fillTo(trial, 0.7))
  await underSmallWrites(trial, "a replacement and a backup", async () => {
    await trial.kill(replaced)
    await kv.members.remove(replaced.id, { timeout: 30_000 })
    await Promise.all([trial.catchUp(empty), trial.backUp()])
  })
  await trial.step("overwriting while a node is away", async () => {
    await trial.kill(returning)
    // This is more than a log keeps.
    for (let i = 0; i < 96 * MiB / largeBytes; i++) await writers.insist([`bulk/${i % 16}`], largeBytes)
    await sleep(3 * trial.setup.electionTimeoutMs)
    await writers.insist(["bulk/0"], largeBytes)
    await sleep(2000)
  })
  await underSmallWrites(trial, "its return with old data", () => trial.catchUp(returning))
  await trial.step("checking the nodes", () => trial.checkNodes())
  await trial.step("filling up", () => fillUp(trial, "bulk/more/", () => MiB))
  await trial.step("from emptying to the next write", async () => {
    await writers.deleteAll("bulk/")
    await writers.insist(["again"], MiB)
  })
  await underSmallWrites(trial, "serving again", async () => {
    for (let i = 0; i < trial.setup.volumeMiB / 8; i++) await writers.insist([`again/${i}`], MiB)
  })
}

const playDistant = async (trial: Trial): Promise<void> => {
  const { cluster, figures, setup, writers } = trial
  const keysEach = Math.ceil(setup.stateMiB * MiB / largeBytes / setup.writers)
  const measure = async (name: string, body: () => Promise<unknown>): Promise<void> => {
    const [began, before] = [performance.now(), writers.acknowledgedBytes]
    await trial.step(name, body)
    figures.push(
      atLeast("writes meanwhile", (writers.acknowledgedBytes - before) / MiB / secondsSince(began), 0.5, "MiB/s")
    )
  }
  const write = (writer: number, count: number) => writers.set([`bulk/${writer}/${count % keysEach}`], largeBytes)
  const tally = await underWrites(setup.writers, write, async () => {
    const isWritten = () => writers.acknowledgedBytes >= Math.max(setup.stateMiB, 128) * MiB || undefined
    await measure("writing the state", () => until("the state is written", patienceMs, isWritten))
    await measure("a distant node becomes a voter", () => trial.catchUp(cluster.nodes[3]!))
    await measure("it is a voter", () => sleep(10_000).then(() => trial.waitUntilWhole()))
    cluster.nodes[3]!.signal("SIGSTOP")
    await measure("it hangs", () => sleep(5000))
    cluster.nodes[3]!.signal("SIGCONT")
  })
  figures.push(...judgeWrites("writes", tally, "Overloaded"))
}

const onDevices = { volumeMiB: 4096, distant: null, hasDevices: true } as const

export const scenarios: ReadonlyMap<string, Scenario> = new Map<string, Scenario>([
  ["filling", {
    description: "volumes of 320 MiB are filled and emptied, with a distant follower, backups and kills",
    volumeMiB: 320,
    distant: 2,
    run: playFilling
  }],
  ["healing", {
    description: "on volumes of 1 GiB, 70 % full, a node is replaced and one returns; then they are filled and emptied",
    volumeMiB: 1024,
    distant: null,
    run: playHealing
  }],
  ["distant", {
    description: "on volumes of 4 GiB, a distant node becomes a voter under the fastest writes of 256 KiB",
    volumeMiB: 4096,
    distant: 3,
    run: playDistant
  }],
  ["throttled-one", {
    description: "a single node on a disk of 120 IOPS takes 150 random changes a second among 40,000 keys",
    ...onDevices,
    voters: 1,
    run: playThrottled
  }],
  ["throttled", { description: "the same with three nodes", ...onDevices, run: playThrottled }],
  ["stalled", {
    description: "all disks stall for 25 s under Redis clients; then one reports an I/O error",
    ...onDevices,
    flags: ["--redis", "127.0.0.1:0", "--etcd"],
    run: playStalled
  }],
  ["starved", {
    description: "a node joins a store of 200 MiB while each has a quarter of a core",
    ...onDevices,
    run: playStarved
  }]
])
