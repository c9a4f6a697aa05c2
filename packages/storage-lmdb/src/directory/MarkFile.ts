/**
 * The mark: a second record of what the log has acknowledged, in a separate file that may be on another volume. A log
 * that is behind its mark was rolled back, so its node would vote twice or lose acknowledged entries.
 *
 * It holds the exact term and vote, and lower bounds for the durable index and the sizes of the files. It is always
 * written after the commit that it describes.
 *
 * The file has two slots of 4,096 bytes, written alternately, so that a torn write damages only one. The intact slot
 * with the higher sequence is valid. A slot, integers little-endian:
 *
 * | offset | size | what |
 * |---|---|---|
 * | 0 | 8 | "distkvMK" |
 * | 8 | 1 | format version, 1 |
 * | 9 | 1 | length of the vote, 0 for none |
 * | 16 | 8 | sequence |
 * | 24 | 8 | term |
 * | 32 | 8 | floor of the durable index |
 * | 40 | 32 | incarnation of the directory |
 * | 72 | 64 | id of the node voted for |
 * | 136 | 8 | bytes of the log's file |
 * | 144 | 8 | bytes of the state's file |
 * | 152 | 4 | CRC-32 of bytes 0 to 152 |
 */
import { type HardState, type Incarnation, type LogIndex, type NodeId, StorageFailed, type Term } from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import { readFileIfPresent, replaceFile } from "@distkv/files"
import { fileSystem, type ThreadFile } from "@distkv/files/internal"
import { crc32 } from "node:zlib"
import { newerFormat } from "../io/Failure.ts"

export interface Mark {
  readonly incarnation: Incarnation
  readonly hardState: HardState
  /** All entries up to this index were durable and have not been truncated since. */
  readonly floor: LogIndex
  /** Durable sizes of the log's and the state's files. */
  readonly logBytes: number
  readonly stateBytes: number
}

const slotBytes = 4096
const usedBytes = 156
const checksumAt = 152
const magic = Buffer.from("distkvMK")
const version = 1

interface Slot {
  readonly sequence: number
  readonly mark: Mark
}

const encode = (sequence: number, { floor, hardState, incarnation, logBytes, stateBytes }: Mark): Buffer => {
  const bytes = Buffer.alloc(slotBytes)
  bytes.set(magic)
  bytes[8] = version
  bytes[9] = hardState.votedFor?.length ?? 0
  bytes.writeBigUInt64LE(BigInt(sequence), 16)
  bytes.writeBigUInt64LE(BigInt(hardState.term), 24)
  bytes.writeBigUInt64LE(BigInt(floor), 32)
  bytes.write(incarnation, 40, "latin1")
  bytes.write(hardState.votedFor ?? "", 72, "latin1")
  bytes.writeBigUInt64LE(BigInt(logBytes), 136)
  bytes.writeBigUInt64LE(BigInt(stateBytes), 144)
  bytes.writeUInt32LE(crc32(bytes.subarray(0, checksumAt)), checksumAt)
  return bytes
}

/** The slot, null if it is damaged, or its version if that is unknown. */
const decode = (bytes: Buffer): Slot | number | null => {
  if (bytes.length < usedBytes || !bytes.subarray(0, 8).equals(magic)) return null
  if (bytes.readUInt32LE(checksumAt) !== crc32(bytes.subarray(0, checksumAt))) return null
  if (bytes[8] !== version) return bytes[8] ?? 0
  const vote = bytes.toString("latin1", 72, 72 + bytes[9]!)
  return {
    sequence: Number(bytes.readBigUInt64LE(16)),
    mark: {
      incarnation: bytes.toString("latin1", 40, 72) as Incarnation,
      hardState: {
        term: Number(bytes.readBigUInt64LE(24)) as Term,
        votedFor: vote === "" ? null : vote as NodeId
      },
      floor: Number(bytes.readBigUInt64LE(32)) as LogIndex,
      logBytes: Number(bytes.readBigUInt64LE(136)),
      stateBytes: Number(bytes.readBigUInt64LE(144))
    }
  }
}

export class MarkFile {
  readonly path: string
  private latest: Slot | null
  private file: ThreadFile | null = null

  private constructor(path: string, latest: Slot | null) {
    this.path = path
    this.latest = latest
  }

  /** Reads the mark. Rejects with `StorageFailed` if the file is damaged or has a newer format. */
  static async read(path: string): Promise<MarkFile> {
    const bytes = await readFileIfPresent(path)
    if (bytes === null) return new MarkFile(path, null)
    const slots = [decode(bytes.subarray(0, slotBytes)), decode(bytes.subarray(slotBytes, 2 * slotBytes))]
    let latest: Slot | null = null
    for (const slot of slots) {
      if (typeof slot === "number") throw newerFormat(path, slot, version)
      if (slot !== null && (latest === null || slot.sequence > latest.sequence)) latest = slot
    }
    if (latest === null) {
      throw untrustedData(`the mark ${path} is damaged: neither of its two copies is intact`)
    }
    return new MarkFile(path, latest)
  }

  /** The mark in the file, or null if there is no file. */
  get mark(): Mark | null {
    return this.latest?.mark ?? null
  }

  /** Creates or replaces the file, with this mark in both slots. */
  async create(mark: Mark): Promise<void> {
    await this.close()
    await replaceFile(this.path, Buffer.concat([encode(2, mark), encode(1, mark)]), { mode: 0o600 })
    this.latest = { sequence: 2, mark }
    await this.open()
  }

  /** The file stays open: at the next election, the process may have no descriptor left. */
  async open(): Promise<ThreadFile> {
    return this.file ??= await fileSystem.open(this.path, "r+")
  }

  /** Resolves when the mark is durable. Calls must not overlap. */
  async write(mark: Mark): Promise<void> {
    const sequence = (this.latest?.sequence ?? 0) + 1
    const file = await this.open()
    const { bytesWritten } = await file.write(encode(sequence, mark), 0, slotBytes, (sequence % 2) * slotBytes)
    if (bytesWritten !== slotBytes) {
      throw new StorageFailed({ message: `the mark ${this.path} was only partly written` })
    }
    await file.datasync()
    this.latest = { sequence, mark }
  }

  async close(): Promise<void> {
    const { file } = this
    this.file = null
    await file?.close()
  }
}
