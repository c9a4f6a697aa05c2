/**
 * Carries one call of `runBatch` or `runReads`, and then its result, in shared memory. A message between threads would
 * cost more than a small batch. All other calls, and what does not fit, remain messages.
 *
 * Invariant: a call is put in only while no other one is unanswered. So it overwrites nothing, and it comes before all
 * calls that wait as messages.
 */
import type { ToThread } from "./CallRunner.ts"
import type { Input } from "./Inbox.ts"
import type { Answers, Batch, Conditions, EarlyAnswers, RunnerStats } from "./Runner.ts"
import { sharedFieldBytes, SharedFields } from "./SharedFields.ts"

/** The words at the beginning: the number of all calls, including those that are messages, and the waiting `Kind`. */
const Word = { calls: 0, waiting: 1 } as const
const wordBytes = 8
const Kind = { none: 0, runBatch: 1, runReads: 2 } as const
/** It stands for null and undefined, where no value is negative. */
const absent = -1

const putPackets = (fields: SharedFields, packets: ReadonlyArray<Input>): void => {
  fields.put(packets.length)
  for (const one of packets) {
    fields.put(one[0])
    fields.putBuffer(one[1])
  }
}

/** The runner decodes them before it answers, so they need no copy. */
const takeInputs = (fields: SharedFields): Array<Input> => {
  const inputs: Array<Input> = []
  for (let left = fields.takeInteger(); left > 0; left--) inputs.push([fields.takeInteger(), fields.takeView()])
  return inputs
}

/** They may wait for a commit, during which further calls use the memory. */
const takePackets = (fields: SharedFields): Answers["packets"] => {
  const packets: Array<Answers["packets"][number]> = []
  for (let left = fields.takeInteger(); left > 0; left--) packets.push([fields.takeInteger(), fields.takeCopy()!])
  return packets
}

const putConditions = (
  fields: SharedFields,
  { diskLimit, keepsMessages, maxMemory, time, voters }: Conditions
): void => {
  fields.put(time)
  fields.put(voters)
  fields.put(diskLimit?.bytes ?? absent)
  fields.put(maxMemory ?? absent)
  fields.put(+(keepsMessages === true))
}

const takeConditions = (fields: SharedFields): Conditions => {
  const time = fields.take()
  const voters = fields.takeInteger()
  const bytes = fields.take()
  const limit = fields.take()
  const maxMemory = limit === absent ? undefined : limit
  const keepsMessages = fields.take() === 1
  return { diskLimit: bytes === absent ? null : { bytes }, keepsMessages, maxMemory, time, voters }
}

const putAnswers = (fields: SharedFields, { packets, readers }: Answers): void => {
  putPackets(fields, packets)
  fields.put(readers.length)
  for (const reader of readers) {
    fields.put(reader[0])
    fields.put(reader[1] ?? absent)
  }
}

const takeReaders = (fields: SharedFields): Answers["readers"] => {
  const readers: Array<Answers["readers"][number]> = []
  for (let left = fields.takeInteger(); left > 0; left--) {
    const channel = fields.takeInteger()
    const term = fields.take()
    readers.push([channel, term === absent ? null : term])
  }
  return readers
}

const putStats = (fields: SharedFields, stats: RunnerStats): void => {
  fields.put(stats.keys)
  fields.put(stats.usedMemory)
  fields.put(stats.imageBytes)
  fields.put(stats.clients)
  fields.put(stats.blockedClients)
  fields.put(stats.commands)
  fields.put(stats.hits)
  fields.put(stats.misses)
  fields.put(stats.slowCommands)
  fields.put(stats.refusedWrites)
  fields.put(stats.expiredKeys)
  fields.put(stats.evictedKeys)
  fields.put(stats.bytesPerMs)
  fields.put(stats.roomBytes)
  fields.putTexts(stats.unknownCommands)
}

const takeStats = (fields: SharedFields): RunnerStats => ({
  keys: fields.take(),
  usedMemory: fields.take(),
  imageBytes: fields.take(),
  clients: fields.take(),
  blockedClients: fields.take(),
  commands: fields.take(),
  hits: fields.take(),
  misses: fields.take(),
  slowCommands: fields.take(),
  refusedWrites: fields.take(),
  expiredKeys: fields.take(),
  evictedKeys: fields.take(),
  bytesPerMs: fields.take(),
  roomBytes: fields.take(),
  unknownCommands: fields.takeTexts()
})

const putBatch = (fields: SharedFields, batch: Batch): void => {
  putAnswers(fields, batch)
  fields.putBuffer(batch.effects)
  fields.put(+(batch.early !== undefined))
  if (batch.early !== undefined) putAnswers(fields, batch.early)
  putPackets(fields, batch.holds)
  fields.putTexts(batch.flushes)
  fields.put(batch.idleMs)
  fields.put(+batch.isAskedToResign)
  putStats(fields, batch.stats)
}

const takeBatch = (fields: SharedFields): Batch => ({
  packets: takePackets(fields),
  readers: takeReaders(fields),
  effects: fields.takeCopy() ?? undefined,
  early: fields.take() === 1 ? { packets: takePackets(fields), readers: takeReaders(fields) } : undefined,
  holds: takePackets(fields),
  flushes: fields.takeTexts(),
  idleMs: fields.take(),
  isAskedToResign: fields.take() === 1,
  stats: takeStats(fields)
})

const putEarlyAnswers = (fields: SharedFields, answers: EarlyAnswers): void => {
  putAnswers(fields, answers)
  fields.put(+answers.hasMore)
  fields.put(+answers.needsBatch)
}

const takeEarlyAnswers = (fields: SharedFields): EarlyAnswers => ({
  packets: takePackets(fields),
  readers: takeReaders(fields),
  hasMore: fields.take() === 1,
  needsBatch: fields.take() === 1
})

/** Each of the two threads has one, on the same memory. */
export class Mailbox {
  readonly memory: SharedArrayBuffer
  readonly #words: Int32Array
  readonly #fields: SharedFields
  /** That of the last call that was put in or taken. */
  #kind: number = Kind.none
  #callBytes = 0

  constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(wordBytes + sharedFieldBytes)) {
    this.memory = memory
    this.#words = new Int32Array(memory, 0, wordBytes / 4)
    this.#fields = new SharedFields(memory, wordBytes)
  }

  /** The size of the last call that was taken, and of its result. */
  get passedBytes(): number {
    return this.#callBytes + this.#fields.passedBytes
  }

  /** Returns false if the call must be a message. */
  putCall(name: ToThread[0], args: ToThread[1]): boolean {
    if (name !== "runBatch" && name !== "runReads") return false
    const fields = this.#fields
    fields.rewind()
    putPackets(fields, args[0] as ReadonlyArray<Input>)
    if (name === "runBatch") putConditions(fields, args[1] as Conditions)
    else fields.put(args[1] as number)
    if (fields.hasAll) Atomics.store(this.#words, Word.waiting, this.#kind = Kind[name])
    return fields.hasAll
  }

  /** Counts a call, wherever it travels. Returns false unless that has ended an `awaitCall`. */
  announceCall(): boolean {
    Atomics.add(this.#words, Word.calls, 1)
    return Atomics.notify(this.#words, Word.calls) > 0
  }

  /** Blocks the thread until more than so many calls were announced, or for that time. */
  awaitCall(takenCalls: number, timeoutMs: number): void {
    Atomics.wait(this.#words, Word.calls, takenCalls, timeoutMs)
  }

  takeCall(): ToThread | undefined {
    const kind = Atomics.exchange(this.#words, Word.waiting, Kind.none)
    if (kind === Kind.none) return undefined
    const fields = this.#fields
    fields.rewind()
    const inputs = takeInputs(fields)
    this.#kind = kind
    this.#callBytes = fields.passedBytes
    return kind === Kind.runBatch
      ? ["runBatch", [inputs, takeConditions(fields)]]
      : ["runReads", [inputs, fields.take()]]
  }

  /** Takes the result of the call from `takeCall`. Returns false if it must be a message. */
  putResult(result: unknown): boolean {
    this.#fields.rewind()
    if (this.#kind === Kind.runBatch) putBatch(this.#fields, result as Batch)
    else putEarlyAnswers(this.#fields, result as EarlyAnswers)
    return this.#fields.hasAll
  }

  takeResult(): Batch | EarlyAnswers {
    this.#fields.rewind()
    return this.#kind === Kind.runBatch ? takeBatch(this.#fields) : takeEarlyAnswers(this.#fields)
  }
}
