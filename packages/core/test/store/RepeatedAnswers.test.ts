/** Tests the answers to copies of a command after the event that set their entry was cut. */
import { membershipOf } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import type { Command } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import { feature, ownFeatures } from "../../src/domain/Features.ts"
import type { LogIndex, Revision, Term } from "../../src/domain/Position.ts"
import { stamp } from "../../src/formats/RecordCodec.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import { encodeCommand } from "../../src/store/Commands.ts"
import { StateMachine } from "../../src/store/StateMachine.ts"
import { plain } from "../domain/Samples.ts"
import { Machine } from "./Machine.ts"

const key = "k" as Key

const put = (value: string, ifRevision: number | null = null): Command => ({
  _tag: "Put",
  key,
  value: Buffer.from(value),
  ifRevision: ifRevision as Revision | null,
  previous: true,
  leaseId: null
})

const writes: Readonly<Record<string, Command>> = {
  "a put": put("new"),
  "a delete": { _tag: "Delete", key, ifRevision: null, previous: true },
  "a failed guard": put("new", 0)
}

const compact = (machine: Machine): void => void machine.apply({ _tag: "Compact", revision: machine.inner.revision })

/** Sets the key, cuts its event, executes the write in a session, and changes the key again. */
const written = (write: Command, features = ownFeatures, machine = new Machine()) => {
  machine.apply({ _tag: "Configure", membership: membershipOf(["n1"], { features }) })
  const place = { session: machine.openSession(), sequence: 1 }
  machine.apply(put("old"))
  compact(machine)
  const first = plain(machine.apply(write, place))
  machine.apply(put("newer"))
  return { machine, place, first, again: (on = machine) => plain(on.apply(write, place)) }
}

describe.each(Object.entries(writes))("a copy of %s", (_, write) => {
  it("gets the first answer as long as its entry can be read", () => {
    const { again, first, machine } = written(write)
    assert.deepStrictEqual(again(), first)
    machine.checkpoint()
    assert.deepStrictEqual(again(), first)
    assert.deepStrictEqual(again(Machine.of(machine)), first)
    compact(machine)
    assert.deepInclude(again(), { _tag: "SessionExpired" })
  })

  it("has expired in a log from before answers from the past", () => {
    assert.deepInclude(written(write, ownFeatures & ~feature.pastAnswers).again(), { _tag: "SessionExpired" })
  })

  it("leaves the same digest on a node that cannot read the past", () => {
    const without = new Machine()
    const store = MemoryStateStore.make(new MemoryStateStore.MemoryState())
    without.inner = new StateMachine({ ...store, past: undefined }, null)
    const [full, lacking] = [written(write), written(write, ownFeatures, without)]
    assert.deepStrictEqual(full.again(), full.first)
    assert.deepInclude(lacking.again(), { _tag: "SessionExpired" })
    assert.strictEqual(without.inner.digest.current, full.machine.inner.digest.current)
  })
})

describe("a copy", () => {
  const countParts = ({ inner }: Machine, command: Command, session: number) => {
    const entry = stamp(encodeCommand(command, session, 1), 1 as Term, (inner.applied + 1) as LogIndex)
    let parts = 1
    while (!inner.prepare(entry, inner.work + 50_000)) parts++
    return { parts, outcome: plain(inner.apply(entry)) }
  }

  it("of a failed guard takes several turns if the key has changed often since", () => {
    const write = writes["a failed guard"]!
    const { first, machine, place } = written(write)
    for (let i = 0; i < 1000; i++) machine.apply(put("newer"))
    const { outcome, parts } = countParts(machine, write, place.session)
    assert.deepStrictEqual(outcome, first)
    assert.isAbove(parts, 5)
  })

  it("of a range delete does not search its range", () => {
    const write: Command = { _tag: "DeleteRange", range: { _tag: "All" } }
    const { first, machine, place } = written(write)
    for (let i = 0; i < 1000; i++) machine.apply({ ...put(""), key: `k${i}` } as Command)
    assert.deepStrictEqual(countParts(machine, write, place.session), { parts: 1, outcome: first })
  })
})
