/** Fuzzes the frames of calls and answers. The id of an answer chooses the call that it is read for. */
import * as contract from "@distkv/core/internal/contract"
import { problemOf } from "../../src/contract/Problem.ts"
import { beginError, beginResult, isError, readError, readResult } from "../../src/frames/AnswerFrames.ts"
import { Assembler } from "../../src/frames/Assembler.ts"
import { type FrameRequest, readCall, requestNames, SessionCache, writeCall } from "../../src/frames/CallFrames.ts"
import { FrameReader } from "../../src/frames/FrameReader.ts"
import { FrameKind, MalformedFrame, pieceBytes } from "../../src/frames/Frames.ts"
import { Sender } from "../../src/frames/Sender.ts"
import { readValue } from "../../src/frames/Values.ts"

const readBody = (frame: FrameReader): void => {
  const request = { name: requestNames[frame.id % requestNames.length], args: ["k"] } as unknown as FrameRequest
  if (frame.kind === FrameKind.Call) readCall(frame, new SessionCache(), 1000)
  else if (frame.kind === FrameKind.Items) readValue(frame)
  else if (isError(frame.kind)) readError(frame, request)
  else readResult(frame, request)
}

export const fuzz = (input: Buffer): boolean => {
  const [frame, assembler] = [new FrameReader(input), new Assembler()]
  try {
    while (frame.next()) {
      if (frame.kind === FrameKind.Begin) assembler.begin(frame, (size) => size < 4 * pieceBytes)
      else {
        const whole = frame.kind === FrameKind.Piece ? assembler.add(frame) : frame
        if (whole !== null) readBody(whole)
      }
    }
    return true
  } catch (thrown) {
    if (thrown instanceof MalformedFrame) return false
    throw thrown
  }
}

const record = (write: (sender: Sender) => unknown): Buffer => {
  const messages: Array<Uint8Array> = []
  const sender = new Sender({ send: (bytes) => void messages.push(bytes.slice()) }, { wake: () => undefined })
  write(sender)
  sender.end()
  sender.flush()
  return Buffer.concat(messages)
}

const entry = {
  key: "é",
  value: Uint8Array.of(1),
  createRevision: 1,
  modRevision: 2,
  version: 2,
  leaseId: null,
  ttl: 9
}

const listErrors = (): ReadonlyArray<contract.ServiceError> => {
  const fields = {
    message: "m",
    session: "1",
    sequence: "2",
    key: "k",
    revision: 3,
    compactRevision: 2,
    current: entry,
    lease: 7,
    retryAfterMs: 100
  }
  const names = "KeyNotFound CompareFailed InvalidRequest Compacted LeaseNotFound Overloaded NoLeader OutcomeUnknown " +
    "DeadlineExceeded SessionExpired StorageFull StorageFailed Shutdown"
  const classes = { ...contract }
  return names.split(" ").map((name) => new classes[name as "NoLeader"](fields))
}

export const listSeeds = (): ReadonlyArray<Uint8Array> => {
  const head = { timeoutMs: 5000, idempotencyKey: { session: "5", sequence: 1 }, traceparent: "00" }
  const call = (name: string, args: ReadonlyArray<unknown>) =>
    record((sender) => {
      const request = { name, args, options: { limit: 1.5, all: true, entry } } as unknown as FrameRequest
      writeCall(sender.begin(FrameKind.Call, 1), request, head, new SessionCache())
    })
  const result = { ...entry, revision: 3, consistency: "stale", entries: [entry, null] }
  return [
    call("set", ["k", new Uint8Array(pieceBytes)]),
    ...requestNames.flatMap((
      name,
      id
    ) => [call(name, ["k", "v"]), record((out) => beginResult(out, id, name, result))]),
    ...listErrors().flatMap((error) => [
      record((sender) => beginError(sender, 1, error, 100)),
      record((sender) => sender.begin(FrameKind.Failure, 1).utf8(problemOf(error).body))
    ])
  ]
}
