import type { Bytes } from "../protocol/Bytes.ts"
import { isSmall, pack, unpack } from "./Packing.ts"
import type { StreamBlock } from "./StreamBlock.ts"
import { type Entry, isCollection, type Value } from "./Values.ts"

/** So many values stay unpacked between commands, which makes those in constant use as fast as large ones. */
const usualMostOpen = 256
/** Only a command on many keys gets here, and none of those changes a value that it has read before the others. */
const mostOpenInCommand = 4 * usualMostOpen

/** The small collections, and the blocks of streams, that are unpacked at the moment. */
export class OpenValues {
  /** An entry that has not changed has its packed form here, so that reading leaves no garbage that lives long. */
  private readonly entries = new Map<Entry, Bytes | undefined>()
  private readonly blocks = new Set<StreamBlock>()
  private readonly mostOpen: number

  constructor(mostOpen: number = usualMostOpen) {
    this.mostOpen = mostOpen
  }

  /** The entry's value, unpacked. It stays the same object until the next `packIfMany`. */
  read(entry: Entry): Value {
    const { type, value } = entry
    if (typeof value !== "string" || type === "string") return value
    if (this.entries.size > mostOpenInCommand) this.packEntries()
    this.entries.set(entry, value)
    return entry.value = unpack(type, value)
  }

  noteChange(entry: Entry): void {
    const { value } = entry
    if (isCollection(value) && isSmall(value.size, value.contentBytes)) this.entries.set(entry, undefined)
  }

  /** Call it before the block is unpacked or changed. */
  addBlock(block: StreamBlock): void {
    if (this.blocks.size > this.mostOpen) this.packBlocks()
    this.blocks.add(block)
  }

  /** Call it only between two commands. */
  packIfMany(): void {
    if (this.entries.size > this.mostOpen) this.packEntries()
  }

  private packEntries(): void {
    for (const [entry, packed] of this.entries) {
      const { value } = entry
      if (isCollection(value) && isSmall(value.size, value.contentBytes)) entry.value = packed ?? pack(value)
    }
    this.entries.clear()
  }

  private packBlocks(): void {
    for (const block of this.blocks) block.pack()
    this.blocks.clear()
  }
}
