/** Workers and schedules drain together (I196). The node follows the test's clock, so all times are exact. */
import { DistKv, DistKvLayer } from "@distkv/core"
import { addExpectClose } from "@distkv/core/internal"
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Exit, Fiber, Layer, Schema, type Scope } from "effect"
import { TestClock, TestConsole } from "effect/testing"
import { CronJob, JobQueue, type ShutdownOptions, withGracefulShutdown } from "../../src/index.ts"

type Part = Effect.Effect<unknown, unknown, DistKv | Scope.Scope>

/** Notes how each job has ended, with the second. */
class Application {
  readonly events: Array<string> = []

  note(event: string): Effect.Effect<unknown> {
    return Effect.map(Clock.currentTimeMillis, (ms) => this.events.push(`${event} at ${ms / 1000}`))
  }

  run(name: string, seconds: number): Effect.Effect<void> {
    return Effect.onExit(
      Effect.sleep(seconds * 1000),
      (exit) => Effect.asVoid(this.note(`${name} ${Exit.isSuccess(exit) ? "ends" : "is cut"}`))
    )
  }

  /** A worker with a backlog of jobs of this length. */
  work(name: string, seconds: number): Part {
    return JobQueue.make(name, Schema.Null).pipe(
      Effect.tap((queue) => queue.addMany([{ data: null }, { data: null }])),
      Effect.flatMap((queue) => queue.work(() => this.run(name, seconds)))
    )
  }

  /** The later parts close first, so without a common drain the earlier ones would take further jobs. */
  listParts(): ReadonlyArray<Part> {
    const schedule = CronJob.start("tick", "*/5 * * * * *", () => this.note("a tick"))
    return [schedule, this.work("short", 3), this.work("endless", 1000), this.work("long", 25), this.work("report", 12)]
  }

  /** Interrupts the program after a second. */
  stop(program: Effect.Effect<unknown, unknown, DistKv>): Effect.Effect<ReadonlyArray<string>, never, DistKv> {
    return Effect.gen({ self: this }, function*() {
      const fiber = yield* Effect.forkChild(Effect.ensuring(program, this.note("stopped")))
      yield* TestClock.adjust(1000)
      fiber.interruptUnsafe()
      yield* TestClock.adjust("5 minutes")
      assert.isTrue(Exit.hasInterrupts(yield* Fiber.await(fiber)))
      return this.events
    })
  }
}

const inScope = (parts: ReadonlyArray<Part>): Effect.Effect<never, unknown, DistKv> =>
  Effect.scoped(Effect.andThen(Effect.all(parts), Effect.never))

const inLayers = (parts: ReadonlyArray<Part>): Layer.Layer<never, unknown, DistKv> =>
  parts.map((part) => Layer.effectDiscard(part)).reduce((below, layer) => Layer.provide(layer, below))

const test = (name: string, body: (app: Application) => Part): void =>
  it.effect(name, () => body(new Application()).pipe(Effect.scoped, Effect.provide(DistKvLayer.memory)), 20_000)

const inTime = ["short ends at 3", "report ends at 12"]
const byDefault = [...inTime, "endless is cut at 21", "long is cut at 21", "stopped at 21"]

test(
  "the workers of one scope share 20 seconds, and late jobs return with a warning",
  Effect.fnUntraced(function*(app) {
    assert.deepStrictEqual(yield* app.stop(inScope(app.listParts())), byDefault)
    const { jobs } = yield* (yield* JobQueue.make("long", Schema.Null)).list({ state: "waiting" })
    assert.deepStrictEqual(jobs.map(({ attempts }) => attempts), [0, 0])
    assert.include(yield* (yield* JobQueue.make("report", Schema.Null)).counts, { waiting: 1, running: 0 })
    assert.lengthOf((yield* TestConsole.logLines).filter((line) => String(line).includes("shutdownTimeout")), 1)
  })
)

const wrappers: Record<
  string,
  (parts: ReadonlyArray<Part>, options?: ShutdownOptions) => Effect.Effect<never, unknown, DistKv>
> = {
  "a Layer": (parts, options) => Layer.launch(withGracefulShutdown(inLayers(parts), options)),
  "an Effect": (parts, options) =>
    withGracefulShutdown(Effect.provide(inScope(parts.slice(3)), inLayers(parts.slice(0, 3))), options),
  "another wrapper": (parts, options) =>
    Layer.launch(
      withGracefulShutdown(
        Layer.provide(inLayers(parts.slice(3)), withGracefulShutdown(inLayers(parts.slice(0, 3)))),
        options
      )
    )
}

for (const [name, wrap] of Object.entries(wrappers)) {
  test(
    `around ${name}, the wrapper drains all Layers at once`,
    Effect.fnUntraced(function*(app) {
      assert.deepStrictEqual(yield* app.stop(wrap(app.listParts())), byDefault)
    })
  )

  test(
    `around ${name}, shutdownTimeout sets the deadline`,
    Effect.fnUntraced(function*(app) {
      const events = yield* app.stop(wrap(app.listParts(), { shutdownTimeout: "40s" }))
      assert.deepStrictEqual(events, [...inTime, "long ends at 25", "endless is cut at 41", "stopped at 41"])
    })
  )
}

test(
  "what depends on the workers closes at once, and what they depend on after their jobs",
  Effect.fnUntraced(function*(app) {
    const resource = (name: string): Part => Effect.addFinalizer(() => app.note(`${name} closes`))
    const main = withGracefulShutdown(inLayers([resource("database"), app.work("report", 12), resource("port")]))
    const events = yield* app.stop(Layer.launch(main))
    assert.deepStrictEqual(events, ["port closes at 1", "report ends at 12", "database closes at 12", "stopped at 12"])
  })
)

test(
  "a worker that starts during the shutdown takes no job",
  Effect.fnUntraced(function*(app) {
    const late = Effect.forkScoped(Effect.delay(app.work("late", 1), 5000))
    const events = yield* app.stop(inLayers([late, app.work("report", 12)]).pipe(withGracefulShutdown, Layer.launch))
    assert.deepStrictEqual(events, ["report ends at 12", "stopped at 12"])
  })
)

test(
  "a scope that closes by itself leaves the other workers running",
  Effect.fnUntraced(function*(app) {
    const brief = Effect.scoped(CronJob.start("brief", "@daily", () => Effect.void))
    const events = yield* app.stop(withGracefulShutdown(inScope([app.work("mail", 0.25), brief])))
    assert.deepStrictEqual(events, ["mail ends at 0.25", "mail ends at 0.5", "stopped at 1"])
  })
)

test(
  "the job of a handler that cannot be interrupted returns after two more seconds",
  Effect.fnUntraced(function*(app) {
    const queue = yield* JobQueue.make("stubborn", Schema.Null)
    const { id } = yield* queue.add(null)
    const worker = queue.work(() => Effect.uninterruptible(Effect.never))
    assert.deepStrictEqual(yield* app.stop(withGracefulShutdown(inScope([worker]))), ["stopped at 23"])
    assert.deepStrictEqual((yield* queue.list({ state: "waiting" })).jobs.map((job) => [job.id, job.attempts]), [[
      id,
      0
    ]])
  })
)

for (const connected of [true, false]) {
  test(
    `the vote is ${connected ? "handed to a learner at once" : "kept while no learner is connected"}`,
    Effect.fnUntraced(function*(app) {
      const kv = yield* DistKv
      const status = Effect.map(
        kv.status,
        (own) => ({ ...own, members: [{ ...own.members[0]!, standing: "joining" as const, connected }] })
      )
      addExpectClose(kv, Effect.asVoid(app.note("vote")))
      // The workers know only a wrapper of the node's service.
      const replica = { ...kv, status }
      const events = yield* app.stop(withGracefulShutdown(inScope([app.work("a", 12), app.work("b", 12)]))).pipe(
        Effect.provideService(DistKv, replica)
      )
      assert.deepStrictEqual(events.filter((event) => event.startsWith("vote")), connected ? ["vote at 1"] : [])
    })
  )
}

test(
  "the wrapper passes on results and errors, and refuses bad options",
  Effect.fnUntraced(function*() {
    assert.strictEqual(yield* withGracefulShutdown(Effect.succeed(1)), 1)
    assert.strictEqual(yield* Effect.flip(withGracefulShutdown(Effect.fail("no"))), "no")
    for (const options of [{ shutdownTimeout: -1 }, { shutdownTimeout: "soon" }, { timeout: 1 }]) {
      const error = yield* Effect.flip(Layer.build(withGracefulShutdown(Layer.empty, options as ShutdownOptions)))
      assert.include(error.message, "shutdownTimeout")
    }
  })
)

test(
  "a test that ends during a job does not wait for its clock",
  Effect.fnUntraced(function*(app) {
    yield* Effect.scoped(Effect.andThen(app.work("report", 12), TestClock.adjust(1000)))
    assert.deepStrictEqual(app.events, ["report is cut at 1"])
  })
)
