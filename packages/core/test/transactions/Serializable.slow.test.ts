/**
 * I223, I224: random transactions under faults, beside expiry and compaction. Watches record each revision.
 * A commit must be what its function does on the revision before it. `DISTKV_SEEDS` is the number of seeds.
 */
import { DistKv, Transaction, type WatchMessage } from "@distkv/core"
import { isFull, listSeeds } from "@distkv/harness"
import { makePrng, type Prng, simulate } from "@distkv/simulator"
import { assert, it } from "@effect/vitest"
import { Context, Effect, Layer, Result, Stream } from "effect"
import { isDeepStrictEqual } from "node:util"
import { drawSteps, perform, performOnModel, type Step, textOf } from "./Steps.ts"

class Store extends Context.Service<Store, DistKv["Service"]>()("Store") {}

interface Call {
  readonly steps: ReadonlyArray<Step>
  /** What each run of the function has seen. */
  readonly runs: Array<Array<unknown>>
  /** The latest revision that any node had shown when it began. */
  readonly floor: number
  readonly commits: Array<{ readonly revision: number; readonly run: number }>
  outcome: "done" | "refused" | "unknown"
}

const hasWrite = (steps: ReadonlyArray<Step>): boolean => steps.some(({ _tag }) => _tag === "set" || _tag === "delete")

class History {
  readonly events: Array<string> = []
  /** By revision. */
  private readonly states: Array<ReadonlyMap<string, string>> = [new Map()]
  private readonly calls: Array<Call> = []
  private readonly random: Prng

  constructor(seed: number) {
    this.random = makePrng(seed)
  }

  get revision(): number {
    return this.states.length - 1
  }

  follow(kv: DistKv["Service"]): Effect.Effect<never> {
    return Stream.suspend(() => kv.watch({ prefix: "" }, { sinceRevision: this.revision + 1 })).pipe(
      Stream.runForEach((message) => Effect.sync(() => this.record(message))),
      Effect.catch(() => Effect.sleep(50)),
      Effect.forever
    )
  }

  act(kv: DistKv["Service"]): Effect.Effect<unknown, unknown> {
    const { calls, events, random } = this
    if (random.chance(0.06)) return kv.compact(this.revision)
    const id = String(calls.length)
    const call: Call = { steps: drawSteps(random, id), runs: [], floor: this.revision, commits: [], outcome: "unknown" }
    calls.push(call)
    const body = Effect.fnUntraced(function*(tx: Transaction) {
      const seen: Array<unknown> = []
      const run = call.runs.push(seen) - 1
      if (run > 0) events.push(hasWrite(call.steps) ? "conflict" : "compaction")
      for (const step of call.steps) seen.push(yield* perform(tx, step))
      if (hasWrite(call.steps)) yield* tx.set(`call/${id}`, String(run))
    })
    const running = Transaction.run(body, { timeout: random.pick([300, 2000, 4000]) })
    return Effect.map(Effect.result(Effect.provideService(running, DistKv, kv)), (result) => {
      if (Result.isFailure(result)) assert.notStrictEqual(result.failure._tag, "InvalidRequest", result.failure.message)
      call.outcome = Result.isSuccess(result) ? "done" : result.failure.applied === "unknown" ? "unknown" : "refused"
      events.push(call.outcome)
    })
  }

  check(): void {
    for (const call of this.calls) {
      const { commits, floor, outcome, runs, steps } = call
      const text = JSON.stringify(call)
      assert.isAtMost(commits.length, outcome === "refused" ? 0 : 1, text)
      if (outcome === "done" && hasWrite(steps)) assert.lengthOf(commits, 1, text)
      for (const { revision, run } of commits) {
        const state = new Map(this.states[revision - 1])
        assert.strictEqual(run, runs.length - 1, text)
        assert.deepStrictEqual(runs[run], steps.map((step) => performOnModel(state, step)), text)
        assert.deepStrictEqual(this.states[revision], state, text)
      }
      // Also a run that only reads, or is discarded, has seen one revision, and none from before its call.
      for (const seen of runs) {
        const fits = this.states.slice(floor).some((stored) => {
          const state = new Map(stored)
          return seen.every((answer, i) => isDeepStrictEqual(answer, performOnModel(state, steps[i]!)))
        })
        assert.isTrue(fits, text)
      }
    }
  }

  private record(message: WatchMessage): void {
    if (message._tag !== "Changes" || message.revision <= this.revision) return
    const { events, revision } = message
    const state = new Map(this.states.at(-1))
    for (const event of events) {
      if (event._tag === "Expire" && state.has(event.key)) this.events.push("expiry")
      if (event._tag !== "Put") state.delete(event.key)
      else if (event.entry.key.startsWith("k/")) state.set(event.entry.key, textOf(event.entry))
      else if (!event.entry.key.startsWith("call/")) this.events.push("ticket")
      else this.calls[Number(event.entry.key.slice(5))]!.commits.push({ revision, run: Number(textOf(event.entry)) })
    }
    while (this.revision < revision - 1) this.states.push(this.states.at(-1)!)
    this.states.push(state)
  }
}

it("histories of transactions are strictly serializable", () => {
  const counts: Record<string, number> = {}
  for (const seed of listSeeds(isFull ? 300 : 10)) {
    const history = new History(seed)
    simulate({
      only: seed,
      tag: Store,
      service: Layer.effect(Store, Effect.tap(Effect.service(DistKv), (kv) => Effect.forkScoped(history.follow(kv)))),
      property: () => ({
        client: (kv) => history.act(kv),
        verify: (_, node) => Effect.sync(() => node === "n1" && history.check())
      })
    })
    for (const event of history.events) counts[event] = (counts[event] ?? 0) + 1
  }
  assert.hasAllKeys(counts, ["done", "refused", "unknown", "conflict", "compaction", "expiry", "ticket"])
}, 3_600_000)
