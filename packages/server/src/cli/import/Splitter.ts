/**
 * Cuts a stream of JSON into objects, which `JSON.parse` then reads one at a time. So a document of any size needs only
 * the memory of one object.
 *
 * The stream is a series of objects and arrays. The objects in such an array are cut out, and so are those in the field
 * `kvs` of such an object. That object follows them, with an empty `kvs`.
 */
import { isUtf8 } from "node:buffer"

/** The input cannot be imported. The message says why, and `place` where. */
export class Flaw extends Error {
  readonly place: string

  constructor(place: string, message: string) {
    super(message)
    this.place = place
  }
}

export interface SplitObject {
  readonly fields: Readonly<Record<string, unknown>>
  /** The line on which it begins. */
  readonly line: number
  /** Its number in its array, from 1; 0 outside of an array. */
  readonly position: number
}

/** A large document may have only one line, so the position is named too. */
export const describePlace = ({ line, position }: Omit<SplitObject, "fields">): string =>
  position === 0 ? `line ${line}` : `line ${line}, record ${position}`

/** The largest write has 2 MiB, and a third more in base64. */
const maxObjectBytes = 8 * 1024 * 1024

const quote = 0x22
const comma = 0x2c
const backslash = 0x5c
const lineFeed = 0x0a
const openArray = 0x5b
const closeArray = 0x5d
const openObject = 0x7b
const closeObject = 0x7d

const isBlank = (byte: number): boolean => byte === 0x20 || byte === lineFeed || byte === 0x0d || byte === 0x09

/** Each of several files that were joined may begin with a byte order mark. */
const isOfByteOrderMark = (byte: number): boolean => byte === 0xef || byte === 0xbb || byte === 0xbf

/** What may come next between objects. */
const expectations = {
  document: "a JSON object or array",
  first: "a record or ]",
  record: "a record",
  separator: "a comma or ]"
} as const

/** An object whose end has not been read yet. */
interface OpenObject extends Omit<SplitObject, "fields"> {
  readonly parts: Array<Uint8Array>
  bytes: number
  depth: number
  within: "structure" | "string" | "escape"
}

/** The name of a field is near its array, even with indentation. */
const endsWithKvs = ({ parts }: OpenObject): boolean =>
  /"kvs"\s*:\s*\[$/.test(Buffer.concat(parts.slice(-256).map((part) => part.subarray(-256))).toString("latin1"))

/** Its methods throw `Flaw`. */
export class Splitter {
  readonly #take: (object: SplitObject) => void
  #expected: keyof typeof expectations = "document"
  #open: OpenObject | null = null
  /** The object whose `kvs` are being read. */
  #outer: OpenObject | null = null
  #line = 1
  #position = 0

  constructor(take: (object: SplitObject) => void) {
    this.#take = take
  }

  /** How far the input has been read. */
  get place(): string {
    return describePlace(this.#open ?? { line: this.#line, position: this.#position })
  }

  /** Takes the next bytes of UTF-8. They must not change afterwards. */
  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      at = this.#open === null ? this.#readBetween(bytes, at) : this.#readObject(this.#open, bytes, at)
    }
  }

  end(): void {
    if (this.#open === null && this.#expected === "document") return
    throw new Flaw(this.place, "the input ends before its JSON is complete. Export the keys again")
  }

  /** Reads one byte outside of objects. Returns the index at which to continue. */
  #readBetween(bytes: Uint8Array, at: number): number {
    const [byte, expected] = [bytes[at]!, this.#expected]
    if (byte === lineFeed) this.#line++
    if (isBlank(byte) || (expected === "document" && isOfByteOrderMark(byte))) return at + 1
    if (byte === openObject && expected !== "separator") {
      const position = expected === "document" ? 0 : ++this.#position
      this.#open = { line: this.#line, position, parts: [], bytes: 0, depth: 0, within: "structure" }
      if (expected !== "document") this.#expected = "separator"
      return at
    }
    if (byte === openArray && expected === "document") this.#expected = "first"
    else if (byte === comma && expected === "separator") this.#expected = "record"
    else if (byte === closeArray && (expected === "first" || expected === "separator")) {
      this.#expected = "document"
      this.#position = 0
      this.#open = this.#outer
      this.#outer = null
      // The bracket is also a part of the outer object.
      if (this.#open !== null) return at
    } else {
      const remedy = "Give the output of distkv list --json, consul kv export or etcdctl get -w json"
      throw new Flaw(this.place, `expected ${expectations[expected]}. ${remedy}`)
    }
    return at + 1
  }

  /** Reads up to the end of the object, the next array in a document, or the end of the bytes. */
  #readObject(open: OpenObject, bytes: Uint8Array, from: number): number {
    let { depth, within } = open
    let at = from
    let isAtArray = false
    while (at < bytes.length) {
      const byte = bytes[at++]!
      if (within === "string") {
        if (byte === quote) within = "structure"
        else if (byte === backslash) within = "escape"
        else if (byte === lineFeed) throw new Flaw(this.place, "a string has no closing quote")
      } else if (within === "escape") within = "string"
      else if (byte === quote) within = "string"
      else if (byte === lineFeed) this.#line++
      else if (byte === openObject || byte === openArray) {
        isAtArray = ++depth === 2 && byte === openArray && open.position === 0
        if (isAtArray) break
      } else if ((byte === closeObject || byte === closeArray) && --depth === 0) break
    }
    open.depth = depth
    open.within = within
    open.parts.push(bytes.subarray(from, at))
    open.bytes += at - from
    if (open.bytes > maxObjectBytes) {
      throw new Flaw(this.place, `the record does not end within ${maxObjectBytes} bytes`)
    }
    if (depth === 0) this.#finish(open)
    else if (isAtArray && endsWithKvs(open)) {
      this.#outer = open
      this.#open = null
      this.#expected = "first"
    }
    return at
  }

  #finish({ line, parts, position }: OpenObject): void {
    const bytes = Buffer.concat(parts)
    if (!isUtf8(bytes)) throw new Flaw(this.place, "the text is not UTF-8. Save the file as UTF-8")
    let fields: SplitObject["fields"]
    try {
      fields = JSON.parse(bytes.toString())
    } catch {
      // The parser's message would quote the record, which may hold a secret.
      throw new Flaw(this.place, "the record is not valid JSON")
    }
    this.#open = null
    this.#take({ fields, line, position })
  }
}
