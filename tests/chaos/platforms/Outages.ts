/** The bucket answers nothing for a while. */
import { pidOf, readMemory } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { call, readCluster } from "../replicas/Calls.ts"
import type { Replica } from "../replicas/Fleet.ts"
import type { Trial } from "../replicas/Trial.ts"
import { atMost, info } from "../run/Report.ts"
import { secondsSince } from "../sandbox/Sandbox.ts"
import type { Platform, Scenario } from "./Platform.ts"
import { usualDelayMs } from "./Relay.ts"

const MiB = 2 ** 20
/** By then, the leader has noticed the outage, and a permit of `takeoverAfter` is over. */
const settlingMs = 15_000
/** The outage ends within a minute. After that, the leader would offer its place. */
const probingMs = 40_000
const value = "x".repeat(64 * 1024)

/** Returns "ok", or the error's code with its reason. */
const probe = async (replica: Replica, query: string, body?: string): Promise<string> => {
  const init = body === undefined ? {} : { method: "PUT", body }
  const reply = await call(replica, `/v1/kv/probe?timeout=2s${query}`, 10_000, init).catch(() => null)
  if (reply === null) return "no answer"
  if (reply.ok) return "ok"
  const { code, reason }: { code: string; reason?: string } = JSON.parse(reply.text)
  return reason === undefined ? code : `${code} (${reason})`
}

/** Calls each replica again and again for this long, and counts the answers. */
const probeAll = async ({ fleet }: Trial, ms: number) => {
  const end = performance.now() + ms
  const repeat = async (callers: number, query: string, body?: string): Promise<ReadonlyMap<string, number>> => {
    const counts = new Map<string, number>()
    await Promise.all(fleet.running.flatMap((replica) =>
      Array.from({ length: callers }, async () => {
        while (performance.now() < end) {
          const answer = await probe(replica, query, body)
          counts.set(answer, (counts.get(answer) ?? 0) + 1)
          await sleep(100)
        }
      })
    ))
    return counts
  }
  const [writes, stale, linearizable] = await Promise.all([
    repeat(4, "", value),
    repeat(1, "&consistency=stale"),
    repeat(1, "")
  ])
  return { writes, stale, linearizable }
}

/** Reports each answer to one kind of call. All must be expected. */
const judge = (trial: Trial, name: string, counts: ReadonlyMap<string, number>, expected: RegExp): void => {
  for (const [answer, count] of counts) {
    const figure = `${name}: ${answer}`
    trial.figures.push(expected.test(answer) ? info(figure, count, "") : atMost(figure, count, 0, ""))
  }
}

/** The bucket must have all writes: new replicas start from it. */
const restart = async (platform: Platform, trial: Trial): Promise<void> => {
  await platform.stop(trial.fleet.running)
  trial.expectedClusters++
  await platform.serve(3)
}

export const away = (takeoverMs: number | null): Scenario => ({
  description: takeoverMs === null
    ? "the bucket answers nothing for 55 s: writes are refused, reads go on, and then the store serves by itself"
    : "the same with takeoverAfter, which also ends linearizable reads",
  run: async (platform, trial) => {
    platform.relay.delayMs = usualDelayMs
    // A new leader could serve no linearizable read. With a long election timeout, a busy machine deposes none.
    platform.set(takeoverMs === null ? { ELECTION_MS: "3000" } : { TAKEOVER_MS: String(takeoverMs) })
    const all = await platform.serve(3)
    const leader = await trial.findLeader()
    const readMebibytes = () => all.map(({ child }) => readMemory(pidOf(child)).anonymous / MiB)
    await platform.ask(leader, "PUT", "/v1/kv/probe")
    const { term } = await readCluster(leader)

    platform.relay.setAway(true)
    const early = await probeAll(trial, settlingMs)
    const before = readMebibytes()
    const late = await probeAll(trial, probingMs)
    const growth = Math.max(...readMebibytes().map((after, i) => after - before[i]!))
    if (takeoverMs === null) {
      trial.check((await readCluster(leader)).term === term, "the leader has changed during the outage")
      trial.check(!await trial.fleet.isReady(leader), "the leader was ready without its bucket")
    }
    platform.relay.setAway(false)
    const began = performance.now()
    await trial.waitUntilServing()

    judge(trial, "first writes", early.writes, /^(OutcomeUnknown|Overloaded|DeadlineExceeded|NoLeader)/)
    judge(trial, "later writes", late.writes, /^Overloaded \(bucket\)$/)
    judge(trial, "first stale reads", early.stale, /^ok$/)
    judge(trial, "later stale reads", late.stale, /^ok$/)
    judge(trial, "later linearizable reads", late.linearizable, takeoverMs === null ? /^ok$/ : /^[A-Z]/)
    const refused = [...late.writes.values()].reduce((sum, count) => sum + count, 0)
    trial.figures.push(
      info("values of the later writes", refused * value.length / MiB, "MiB"),
      atMost("growth of a replica's memory meanwhile", growth, 64, "MiB"),
      info("serving again after", secondsSince(began), "s")
    )
    await trial.audit()
    await restart(platform, trial)
  }
})

export const awayWithInterval: Scenario = {
  description:
    "with backupInterval, the bucket answers nothing for five minutes: no call fails, and the backup catches up",
  run: async (platform, trial) => {
    platform.set({ BACKUP_INTERVAL_MS: "1000" })
    await platform.serve(3)
    await sleep(3000)
    const { failed } = trial.writes
    platform.relay.setAway(true)
    await sleep(5 * 60_000)
    platform.relay.setAway(false)
    const began = performance.now()
    await platform.waitForBackup()
    trial.figures.push(
      atMost("failed calls", trial.writes.failed - failed, 0, ""),
      info("caught up after", secondsSince(began), "s")
    )
    await restart(platform, trial)
  }
}
