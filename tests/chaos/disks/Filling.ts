/** Volumes that the store fills with its own data, again and again, while nodes are killed. */
import { until } from "@distkv/harness"
import { makePrng, type Prng } from "@distkv/simulator"
import { hash } from "node:crypto"
import { setTimeout as sleep } from "node:timers/promises"
import { inject } from "../faults/Injection.ts"
import { atLeast } from "../run/Report.ts"
import { patienceMs, type Trial } from "./Trial.ts"
import { MiB } from "./Volumes.ts"
import { underWrites } from "./Writers.ts"

/** Further rounds are played if the evidence is still missing. */
const extraRounds = 3

/** Writes values of the given sizes until the store has said several times that it is full. */
export const fillUp = async ({ writers }: Trial, prefix: string, drawBytes: () => number): Promise<void> => {
  await underWrites(
    8,
    (writer, count) => writers.set([`${prefix}${writer}/${count}`], drawBytes()),
    (tally) => until("the store is full", patienceMs, () => (tally.get("StorageFull") ?? 0) >= 100 || undefined)
  )
}

/** Two of these rows fill a page, so deleting them makes a checkpoint that the commit thread writes in parts. */
const writeScattered = async ({ writers }: Trial, prefix: string): Promise<void> => {
  await Promise.all(Array.from({ length: 78 }, (_, batch) => {
    const keys = Array.from({ length: 128 }, (__, i) => prefix + hash("md5", `${batch} ${i}`))
    return writers.insist(keys, 1400)
  }))
}

const restartOne = async (trial: Trial, random: Prng): Promise<void> => {
  const node = random.pick([...trial.running])
  await sleep(random.int(0, 2000))
  await trial.kill(node)
  await sleep(random.int(0, 3000))
  await trial.launch(node)
}

const playRound = async (trial: Trial, round: number, random: Prng): Promise<void> => {
  const { cluster, writers } = trial
  const sizes = random.fork("sizes")
  const drawBytes = (): number => sizes.pick([MiB, sizes.int(32, MiB), sizes.int(32, 8192)])
  await trial.step(`round ${round}: filling`, async () => {
    await writeScattered(trial, `${round}/small/`)
    const { node: leader } = await cluster.waitForLeader(patienceMs)
    // The next segment is late, so the current one grows.
    const fault = round % 2 === 1 ? await inject(leader, "directory syncs", "delay_enter=1500ms") : null
    await Promise.all([fillUp(trial, `${round}/large/`, drawBytes), fault === null && restartOne(trial, random)])
    await fault?.stop()
  })
  await trial.step(`round ${round}: a backup and a kill when full`, async () => {
    // Without room, a backup gives way to the changes that are made meanwhile.
    await until("a backup is taken", patienceMs, () => trial.backUp().then(() => true), 1000)
    await writers.deleteAll(`${round}/small/`)
    await restartOne(trial, random)
  })
  await trial.step(`round ${round}: emptying`, async () => {
    // The keys of writer 0 stay for the nodes' check.
    for (let writer = 1; writer < 8; writer++) await writers.deleteAll(`${round}/large/${writer}/`)
    await writers.insist([`${round}/kept`], MiB)
    await trial.checkNodes()
    await writers.deleteAll(`${round}/large/`)
  })
}

export const playFilling = async (trial: Trial): Promise<void> => {
  const { figures, setup: { rounds, seed }, volumes, writers } = trial
  const lacksEvidence = (): boolean => volumes.growthsWhenFull === 0 || volumes.countThreadCommitsWhenFull() === 0
  await underWrites(
    2,
    (writer, count) => sleep(50).then(() => writers.set([`own/${writer}/${count}`], 100)),
    async () => {
      for (let round = 1; round <= rounds + (lacksEvidence() ? extraRounds : 0); round++) {
        await playRound(trial, round, makePrng(seed).fork(`round ${round}`))
      }
    }
  )
  figures.push(
    atLeast("growths of a log segment when full", volumes.growthsWhenFull, 1, ""),
    atLeast("nested commits of the thread when full", volumes.countThreadCommitsWhenFull(), 1, "")
  )
}
