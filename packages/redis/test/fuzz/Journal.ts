/** The keys below `redis/`. Each entry of an input is a byte that chooses the key, the value's size, and the value. */
import type { Entry, ListOptions } from "@distkv/core"
import { Effect } from "effect"
import type { CallRunner } from "../../src/execution/CallRunner.ts"
import { Runner } from "../../src/execution/Runner.ts"
import type { ToOwner } from "../../src/forwarding/Messages.ts"
import { encodePacket } from "../../src/forwarding/Packets.ts"
import * as Layout from "../../src/replication/Layout.ts"
import { MaxMemory } from "../../src/replication/MaxMemory.ts"
import { Replayer } from "../../src/replication/Replayer.ts"
import { sayHello } from "../execution/sayHello.ts"

const makeRunner = (): Runner =>
  new Runner({ maxMemory: 2 ** 24, policy: "noeviction", elapsedMs: () => 0, monotonicMs: () => 0, log: () => {} })

/** Loads entries that are in the order of their keys. Returns the number of Redis' keys, or the damage. */
export const loadJournal = (entries: ReadonlyArray<Entry>): number | string => {
  const runner = makeRunner()
  const run: CallRunner = (name, ...args) => Effect.sync(() => Reflect.apply(runner[name], runner, args) as never)
  const find = (wanted: string): Entry | undefined => entries.find(({ key }) => key === wanted)
  const store = {
    getMany: (wanted: ReadonlyArray<string>) => Effect.succeed({ entries: wanted.map(find) }),
    list: ({ after = "", from, to }: ListOptions) => {
      const all = entries.filter(({ key }) => key > after && key >= from! && key < to!)
      return Effect.succeed({ entries: all.slice(0, 5), more: all.length > 5 })
    }
  }
  const maxMemory = new MaxMemory({ maxMemory: undefined, capacity: runner.readCapacity() })
  const replayer = new Replayer(store as never, run, maxMemory)
  return Effect.all([Layout.decodeOwner(find(Layout.ownerKey)), replayer.checkKeys, replayer.catchUp]).pipe(
    Effect.map(() => replayer.stats!.keys),
    Effect.catchTag("JournalDamaged", ({ message }) => Effect.succeed(message)),
    Effect.runSync
  )
}

const keys: ReadonlyArray<string> = [
  ...[Layout.ownerKey, Layout.imageKey, "redis/a", "redis/z"],
  ...Array.from({ length: 84 }, (_, i) => [Layout.logKey(i), Layout.imagePieceKey(1, i), Layout.imagePieceKey(2, i)])
    .flat()
]

export const fuzz = (input: Buffer): boolean => {
  const values = new Map<string, Uint8Array>()
  for (let at = 0; at + 2 <= input.length;) {
    values.set(keys[input[at]!]!, input.subarray(at + 2, at += 2 + input[at + 1]!))
  }
  const entries = [...values.keys()].sort().map((key) => ({ key, value: values.get(key), modRevision: 1 }) as Entry)
  return typeof loadJournal(entries) === "number"
}

export const listSeeds = (): ReadonlyArray<Uint8Array> => {
  const runner = makeRunner()
  const send = (...messages: Array<ToOwner>) =>
    runner.runBatch([[1, encodePacket(messages)]], { diskLimit: null, time: 1, voters: 1 })
      .effects!
  const execute = (...requests: Array<string>): Uint8Array =>
    send(...requests.map((request): ToOwner => ({ _tag: "Request", id: 1, texts: request.split(" ") })))
  const entry = (key: string, value: Uint8Array) => Buffer.from([keys.indexOf(key), value.length, ...value])
  const greeting = send(sayHello("a"), { _tag: "Open", id: 1, state: {} })
  const first = execute("SET a 1 PX 9", "RPUSH l a b", "ZADD z 1 m", "HSET h f v", "SADD s m", "XADD x 1-1 f v")
  runner.startImage()
  const image = [...Layout.splitRecord(runner.sliceImage(4096)!, 40)]
  runner.cancelImage()
  const log = [
    ...Layout.splitRecord(Buffer.concat([greeting, first]), 255),
    ...Layout.splitRecord(execute("LPOP l", "APPEND a bcdefgh"), 10)
  ]
    .map((piece, i) => entry(Layout.logKey(i + 1), piece))
  return [
    Buffer.concat([...log, entry(Layout.ownerKey, Buffer.from(Layout.encodeOwner({ node: "n1" })))]),
    Buffer.concat([
      entry(Layout.imageKey, Buffer.from(JSON.stringify({ ...Layout.noImage, upTo: 1, pieces: image.length }))),
      ...image.map((piece, i) => entry(Layout.imagePieceKey(1, i + 1), piece)),
      ...log
    ])
  ]
}
