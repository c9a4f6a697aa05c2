/** Clients that write during faults, remember the acknowledged writes, and check them at the end. */
import { Deferred, Duration, Effect, Fiber, Ref, type Scope } from "effect"
import { type KeyHistory, mayBeLast, type Written } from "./LastWrite.ts"
import { clientOf } from "./TestCluster.ts"
import { type NodeProcess, TestFailed } from "./TestNode.ts"

/** One client's record of its own key, which no other client writes. */
interface Knowledge extends KeyHistory {
  readonly key: string
  /** The last number that it has tried to write. */
  attempted: number
}

export interface Load {
  /** Writes acknowledged so far, over all clients. */
  readonly acknowledged: Effect.Effect<number>
  /** Waits until this many more writes have been acknowledged. */
  readonly more: (count: number) => Effect.Effect<void>
  /** Stops writing, compares the store with the acknowledged writes, and returns their number. */
  readonly audit: (nodes: Iterable<NodeProcess>) => Effect.Effect<number, TestFailed>
}

/**
 * Starts `clients` writers. Each counts up and writes every number to two keys below `name`: to `<client>/last`, and to
 * a key of its own, so that a lost write in the middle is noticed too.
 */
export const startLoad = Effect.fnUntraced(function*(
  name: string,
  nodes: () => Iterable<NodeProcess>,
  clients: number
): Effect.fn.Return<Load, never, Scope.Scope> {
  const total = yield* Ref.make(0)
  const stop = yield* Deferred.make<void>()
  const acknowledgedKeys = new Map<string, string>()
  const known: Array<Knowledge> = []
  const write = Effect.fnUntraced(function*(self: Knowledge) {
    const client = yield* clientOf(nodes())
    const value = String(self.attempted + 1)
    self.attempted += 1
    const own = `${self.key}/${value}`
    const set = (key: string) => Effect.result(client.set(key, value, { timeout: Duration.seconds(2) }))
    const last = yield* set(`${self.key}/last`)
    if (last._tag === "Success") self.acknowledged = { value, revision: last.success.revision }
    else if (last.failure.applied !== "no") self.unknown.push(value)
    const done = last._tag === "Success" ? yield* set(own) : last
    if (done._tag === "Failure") return yield* Effect.sleep(Duration.millis(20))
    acknowledgedKeys.set(own, value)
    yield* Ref.update(total, (count) => count + 1)
  })
  const writers: Array<Fiber.Fiber<void>> = []
  for (let i = 0; i < clients; i++) {
    const self: Knowledge = { key: `${name}/${i}`, acknowledged: null, unknown: [], attempted: 0 }
    known.push(self)
    writers.push(
      yield* Effect.forkScoped(Effect.whileLoop({
        while: () => !Deferred.isDoneUnsafe(stop),
        body: () => write(self),
        step: () => undefined
      }))
    )
  }
  const more = Effect.fnUntraced(function*(count: number) {
    const goal = (yield* Ref.get(total)) + count
    while ((yield* Ref.get(total)) < goal) yield* Effect.sleep(Duration.millis(10))
  })
  const audit = Effect.fnUntraced(function*(live: Iterable<NodeProcess>) {
    yield* Deferred.succeed(stop, undefined)
    for (const writer of writers) yield* Fiber.join(writer)
    yield* compare(live, `${name}/`, known, acknowledgedKeys)
    return acknowledgedKeys.size
  })
  return { acknowledged: Ref.get(total), more, audit }
})

const compare = Effect.fnUntraced(function*(
  nodes: Iterable<NodeProcess>,
  prefix: string,
  known: ReadonlyArray<Knowledge>,
  acknowledged: ReadonlyMap<string, string>
): Effect.fn.Return<void, TestFailed> {
  const client = yield* clientOf(nodes)
  const found = new Map<string, Written>()
  let after: string | undefined
  do {
    const page = yield* Effect.mapError(
      client.list({ prefix, after, timeout: Duration.seconds(10) }),
      (error) => new TestFailed({ message: `the audit cannot read: ${error.message}` })
    )
    for (const { key, modRevision, value } of page.entries) {
      found.set(key, { value: new TextDecoder().decode(value), revision: modRevision })
    }
    after = page.more ? page.entries.at(-1)?.key : undefined
  } while (after !== undefined)
  const lost = Array.from(acknowledged).filter(([key, value]) => found.get(key)?.value !== value)
  const wrong = known.map((one) => ({ ...one, found: found.get(`${one.key}/last`) ?? null }))
    .filter((one) => !mayBeLast(one, one.found))
  if (lost.length + wrong.length > 0) {
    return yield* new TestFailed({
      message: `of ${acknowledged.size} acknowledged writes ${lost.length} are lost (${
        lost.slice(0, 5).map(([key]) => key).join(", ")
      }), and ${wrong.length} keys have a value that was never last: ${JSON.stringify(wrong)}`
    })
  }
})
