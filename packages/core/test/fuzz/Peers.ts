/**
 * Fuzzes the messages between nodes. A message must encode to its bytes again.
 *
 * An input that begins with 255 is a series of forwarded records instead. The state machine must apply all that a
 * leader would take, and its snapshot must open again.
 */
import assert from "node:assert/strict"
import { Command } from "../../src/domain/Command.ts"
import { type PeerMessage, PeerMessageFields } from "../../src/domain/PeerMessage.ts"
import { appendClockBytes, appendOverheadBytes, messageKind } from "../../src/formats/MessageLayout.ts"
import { decodeMessage, encodeMessage, MalformedMessage } from "../../src/formats/PeerCodec.ts"
import { sequenceOf, sessionOf, unacknowledgedOf } from "../../src/formats/RecordCodec.ts"
import { commandIn, encodeCommand, forwardedCommand } from "../../src/store/Commands.ts"
import { messageOf } from "../domain/MessageSamples.ts"
import { Machine } from "../store/Machine.ts"
import { joinParts, listStory, makeMachine, mendChecksum, sample, splitParts } from "./Records.ts"

const forwarding = 255

const applyForwarded = (records: ReadonlyArray<Buffer>): boolean => {
  if (records.some((record) => forwardedCommand(record, 1024) === null)) return false
  const machine = makeMachine()
  for (const record of records) {
    const [session, sequence, unacknowledged] = [sessionOf(record), sequenceOf(record), unacknowledgedOf(record)]
    const command = commandIn(record)!
    assert.ok(record.equals(encodeCommand(command, session, sequence, unacknowledged)))
    machine.apply(command, { session, sequence, unacknowledged })
  }
  assert.deepEqual(Machine.of(machine).inner.counters, machine.inner.counters)
  return true
}

export const fuzz = (input: Buffer): boolean => {
  const bytes = Buffer.from(input)
  if (bytes[0] === forwarding) return applyForwarded(splitParts(bytes.subarray(1)))
  if (bytes[0] === messageKind.AppendRequest) {
    const records = bytes.subarray(appendOverheadBytes + (bytes[2] === 0 ? 0 : appendClockBytes))
    for (const record of splitParts(records)) mendChecksum(record)
  }
  let message: PeerMessage
  try {
    message = decodeMessage(bytes)
  } catch (thrown) {
    if (thrown instanceof MalformedMessage) return false
    throw thrown
  }
  if (message._tag === "AppendRequest") { for (const { record } of message.entries) commandIn(record) }
  assert.ok(bytes.equals(encodeMessage(message)))
  return true
}

export const listSeeds = (): ReadonlyArray<Uint8Array> => {
  const forward = (commands: ReadonlyArray<Command>, session = 0): Buffer => {
    const records = commands.flatMap((command, i) =>
      [encodeCommand(command, session, session && i + 1), encodeCommand(command)]
        .find((record) => forwardedCommand(record, 1024) !== null) ?? []
    )
    return Buffer.concat([Buffer.of(forwarding), joinParts(records)])
  }
  return [
    ...sample(PeerMessageFields, 400).map((fields) => encodeMessage(messageOf(fields))),
    ...sample(Command, 100).map((command) => forward([command])),
    forward(listStory()),
    forward(listStory(), 2)
  ]
}
