/**
 * Fuzzes snapshots, which backups are too. Each is installed as a follower does it, and converted as `restore` does.
 *
 * The checksums of the input and its trailer are mended first, unless its first byte is 0.
 */
import { Effect } from "effect"
import { crc32 } from "node:zlib"
import { isStorageFailed } from "../../src/DistKvError.ts"
import type { Key } from "../../src/domain/Entry.ts"
import { feature } from "../../src/domain/Features.ts"
import { chunkHeaderBytes, chunkKind, MalformedSnapshot, trailerBytes } from "../../src/domain/Snapshot.ts"
import { SnapshotReader } from "../../src/formats/SnapshotReader.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import { SnapshotRenewal } from "../../src/store/SnapshotRenewal.ts"
import { StateMachine } from "../../src/store/StateMachine.ts"
import { clusterId, type Machine } from "../store/Machine.ts"
import { listStory, makeMachine, mendChecksum, splitParts } from "./Records.ts"

const mend = (bytes: Buffer): void => {
  for (let [at, number, rows] = [0, 0, 0]; at + chunkHeaderBytes <= bytes.length; number++) {
    const chunk = bytes.subarray(at, at + chunkHeaderBytes + bytes.readUInt32LE(at + 4))
    const body = chunk.subarray(chunkHeaderBytes)
    if (chunk[8] === chunkKind.trailer && body.length === trailerBytes) {
      body.writeBigUInt64LE(BigInt(at))
      body.writeBigUInt64LE(BigInt(rows), 8)
      body.writeUInt32LE(crc32(bytes.subarray(0, at)), 16)
    } else if (chunk[8] !== chunkKind.header) rows += splitParts(body).length
    mendChecksum(chunk, number)
    at += chunk.length
  }
}

const install = (pieces: ReadonlyArray<Uint8Array>): StateMachine => {
  const store = MemoryStateStore.make(new MemoryStateStore.MemoryState())
  const meta = Effect.runSync(Effect.scoped(Effect.gen(function*() {
    const incoming = yield* store.receive
    for (const piece of pieces) yield* incoming.append(piece)
    yield* incoming.prepare
    return yield* incoming.install
  })))
  return new StateMachine(store, meta)
}

export const fuzz = (input: Buffer): boolean => {
  const bytes = Buffer.from(input)
  const cut = input[0] ?? 0
  if (cut !== 0) mend(bytes)
  try {
    // A store would report any exception of the reader as a typed error.
    const reader = new SnapshotReader({ header: () => undefined, row: () => undefined })
    for (const piece of [bytes.subarray(0, cut), bytes.subarray(cut)]) reader.push(piece)
    const { membership } = reader.end().header
    const renewal = new SnapshotRenewal({ clusterId, membership, nowMs: 1.8e12, chance: 0, keepsLeases: cut > 127 })
    install([...renewal.push(bytes), ...renewal.end().rest])
    install([bytes])
    return true
  } catch (thrown) {
    if (thrown instanceof MalformedSnapshot || isStorageFailed(thrown)) return false
    throw thrown
  }
}

const save = (machine: Machine): Uint8Array => {
  const { id, read } = machine.snapshot()
  return Effect.runSync(read(0, id.bytes))
}

export const listSeeds = (): ReadonlyArray<Uint8Array> => {
  const [old, machine] = [makeMachine(feature.past - 1), makeMachine()]
  for (const value of [1, 2]) old.apply({ _tag: "Txn", puts: [{ key: "a" as Key, value: Uint8Array.of(value) }] })
  const stages = listStory().map((command, i) => {
    machine.apply(command, i < 4 ? {} : { session: 2, sequence: i })
    return save(machine)
  })
  return [save(old), ...stages]
}
