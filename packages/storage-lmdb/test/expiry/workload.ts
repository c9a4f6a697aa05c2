/** A fixed series of commands on keys with leases, with times to live, and with neither. */
import { emptyMembership, type Key, type LeaseId, type LogIndex, type Term } from "@distkv/core"
import { type Command, entryOf } from "@distkv/core/internal"
import type { StateMachine } from "@distkv/simulator/internal"

export const keyCount = 3000
export const leases = [1, 2, Number.MAX_SAFE_INTEGER] as Array<LeaseId>

/** Some keys have the greatest length. */
export const nameKey = (i: number): Key => `é${i % keyCount}`.padEnd(i % 100 === 0 ? 1023 : 0, "x") as Key

export const apply = (machine: StateMachine, command: Command): ReturnType<StateMachine["apply"]> => {
  const [index, none] = [machine.applied + 1 as LogIndex, 0 as LogIndex]
  return machine.apply(
    entryOf({ term: 1 as Term, index, session: none, sequence: none, unacknowledged: none, command })
  )
}

/** With the features of version 0.3.0. */
export const founding: Command = { _tag: "Configure", membership: { ...emptyMembership, features: 2 ** 22 - 1 } }

const plain = { value: new Uint8Array(1), previous: false, leaseId: null }

export const setAll = (keys: ReadonlyArray<Key>, options: { ttl?: number; leaseId?: LeaseId }): Command => ({
  _tag: "GuardedTxn",
  guards: [],
  whenHeld: keys.map((key) => ({ _tag: "Set", key, ...plain, ...options })),
  otherwise: []
})

export function* drawCommands(): Generator<Command, never> {
  let seed = 1
  const draw = (below: number): number => (seed = seed * 48_271 % 0x7fff_ffff) % below
  yield founding
  for (let ms = 0;; ms += 10) {
    const [first, lease] = [draw(keyCount), leases[draw(leases.length)]!]
    const key = nameKey(first)
    const keys = Array.from({ length: 1 + draw(128) }, (_, i) => nameKey(first + i))
    const put = { _tag: "Put", key, ifRevision: null, ...plain } as const
    const choices: ReadonlyArray<Command> = [
      setAll(keys, { ttl: 100 * (1 + draw(30)) }),
      setAll(keys, { ttl: 1000 }),
      setAll(keys, { leaseId: lease }),
      setAll(keys.slice(0, 20), {}),
      { ...put, ttl: 1 + draw(3000) },
      { ...put, keepLease: true },
      { _tag: "Delete", key, ifRevision: null },
      { _tag: "DeleteRange", range: { _tag: "Prefix", prefix: key.slice(0, 4) as Key } },
      { _tag: "AdvanceClock", term: 1 as Term, ms, most: draw(150) },
      draw(4) === 0 ? { _tag: "EndLease", lease, expired: true } : { _tag: "GrantLease", lease, ttl: 1000, owner: null }
    ]
    yield choices[draw(choices.length)]!
  }
}
