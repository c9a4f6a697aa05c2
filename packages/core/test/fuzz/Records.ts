/** Records of the log, for the harnesses of `npm run fuzz`. */
import { Arbitrary, Effect, type Schema } from "effect"
import { crc32 } from "node:zlib"
import type { Command } from "../../src/domain/Command.ts"
import { ownFeatures } from "../../src/domain/Features.ts"
import { nestedCommand } from "../../src/requests/NestedChecks.ts"
import { txnCommand } from "../../src/requests/TxnChecks.ts"
import { Guard, Op } from "../../src/Txn.ts"
import { member, node } from "../raft/rules/Voters.ts"
import { Machine } from "../store/Machine.ts"

export const sample = <S extends Schema.Constraint>(schema: S, count: number): ReadonlyArray<S["Type"]> =>
  Effect.runSync(Arbitrary.sampleEffect(Arbitrary.schema(schema), { count, size: 4, seed: 1 }))

/** Views of the parts that follow each other, each after its length u32. The last one may be cut short. */
export const splitParts = (bytes: Buffer): ReadonlyArray<Buffer> => {
  const parts: Array<Buffer> = []
  for (let at = 0; at + 4 <= bytes.length;) parts.push(bytes.subarray(at + 4, at += 4 + bytes.readUInt32LE(at)))
  return parts
}

export const joinParts = (parts: ReadonlyArray<Uint8Array>): Buffer =>
  Buffer.concat(parts.flatMap((part) => [Buffer.from(Uint32Array.of(part.length).buffer), part]))

/** A fuzzer would hardly ever get past a checksum. */
export const mendChecksum = (bytes: Buffer, first = 0): void => {
  if (bytes.length >= 4) bytes.writeUInt32LE(crc32(bytes.subarray(4), first))
}

export const makeMachine = (features: number = ownFeatures): Machine => {
  const machine = new Machine()
  const membership = { members: [member(node(1))], tombstones: [], outgoing: null, features }
  machine.apply({ _tag: "Configure", membership })
  return machine
}

/** Commands that build on each other, and fill every table. */
export const listStory = (): ReadonlyArray<Command> => {
  const token = { name: "web", hash: "0".repeat(64), role: "read", prefixes: ["a"], createdAt: 1, expiresAt: null }
  const every = { every: { prefix: "a" }, test: { target: "version", op: ">", operand: 0 } } as const
  return [
    { _tag: "OpenSession", owner: null },
    { _tag: "OpenOwnedSession", owner: "web" },
    { _tag: "CreateToken", token },
    { _tag: "GrantLease", lease: 7, ttl: 5000, owner: null },
    txnCommand({ then: [Op.set("a", "1", { lease: 7 }), Op.set("b", "2", { ttl: 900 }), Op.set("c", "3")] }, 9),
    txnCommand({ if: [Guard.present("a")], then: [Op.increment("b"), Op.delete("c"), Op.list({ count: true })] }, 9),
    nestedCommand({ forks: [{ side: 0, guards: [every] }], steps: [{ side: 1, op: Op.set("c", "4") }] }, 9)
  ] as ReadonlyArray<Command>
}
