/** A member that has not replayed its log beyond 0.1.0 yet sends a state without the readable past. */
import type { Key, LogIndex, Term } from "@distkv/core"
import { type Command, entryOf } from "@distkv/core/internal"
import { StateMachine } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { openDirectory, someIdentity, temporaryDirectory } from "./directories.ts"

const openState = Effect.gen(function*() {
  const { log, state } = yield* openDirectory({ directory: yield* temporaryDirectory })
  yield* log.saveIdentity(someIdentity)
  return state
})

const put = (text: string): Command => ({
  _tag: "Put",
  key: "key" as Key,
  value: Buffer.from(text),
  ifRevision: null,
  previous: false,
  leaseId: null
})

const commands: ReadonlyArray<Command> = [
  { _tag: "Configure", membership: { members: [], tombstones: [], outgoing: null, features: 1 } },
  put("first"),
  put("second")
]

// fails-with: old-snapshot-installs-a-past
it.live("a state without the readable past gives the same snapshot after it was installed", () =>
  Effect.gen(function*() {
    const [source, target] = [yield* openState, yield* openState]
    const machine = new StateMachine(source, null)
    const noSession = { session: 0 as LogIndex, sequence: 0 as LogIndex, unacknowledged: 0 as LogIndex }
    for (const [i, command] of commands.entries()) {
      machine.apply(entryOf({ term: 1 as Term, index: (i + 1) as LogIndex, ...noSession, command }))
    }
    yield* source.checkpoint(machine.freeze())
    const sent = (yield* source.snapshot(null))!
    const incoming = yield* target.receive
    yield* incoming.append(yield* sent.read(0, sent.id.bytes))
    yield* incoming.prepare
    yield* incoming.install
    assert.deepStrictEqual((yield* target.snapshot(null))!.id, sent.id)
  }))
