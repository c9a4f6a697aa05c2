/** One side of a copy: what it says of itself, and the reads that all types of keys share. */
import type { Bytes, Request } from "../protocol/Bytes.ts"
import type { RequestLimits } from "../protocol/Limits.ts"
import { bytesPerArgument } from "../protocol/MemoryBudget.ts"
import { type Reply, ReplyError } from "../protocol/Reply.ts"
import { Client } from "./Client.ts"

/** The fields of `INFO`. */
export type Info = ReadonlyMap<string, string>

/** The deadline of a key that has none. */
export const noDeadline = -1

export interface KeyHead {
  /** `none` if the key does not exist. */
  readonly type: string
  readonly deadline: number
}

/** The keys that are handled at a time, and the elements that one command reads. */
const keyStep = 250
const elementStep = 500

export class Server extends Client {
  readonly host: string
  /** As it was when the copy began. */
  info: Info = new Map()
  /** How far its clock is ahead of this machine's. */
  #clockOffsetMs = 0
  #hasFieldDeadlines: Promise<boolean> | undefined

  constructor(url: URL, ca?: Buffer) {
    super(url, ca)
    this.host = url.host
  }

  get isDistkv(): boolean {
    return this.info.get("server_name") === "distkv"
  }

  /** Earlier versions know no exact deadlines, and do not count a stream's entries. */
  get hasVersion7(): boolean {
    return Number.parseInt(this.info.get("redis_version") ?? "") >= 7
  }

  async open(): Promise<void> {
    await this.logIn()
    this.info = await this.readInfo()
  }

  async readInfo(...section: Request): Promise<Info> {
    const text = await this.call<Bytes>("INFO", ...section)
    return new Map(Array.from(text.matchAll(/^(\w+):(.*)$/gm), ([, name, value]) => [name!, value!]))
  }

  /** The largest request that it takes. Hosted servers often forbid `CONFIG`, and then count as unlimited. */
  async readLimits(): Promise<RequestLimits> {
    const read = (name: string): Promise<number> =>
      this.call<Array<Bytes>>("CONFIG", "GET", name).then(
        ([, value]) => Number(value ?? Infinity),
        (error: Error) => error instanceof ReplyError ? Infinity : Promise.reject(error)
      )
    const [argumentBytes, bytes] = await Promise.all([read("proto-max-bulk-len"), read("client-query-buffer-limit")])
    return { argumentBytes, bytes, arguments: this.isDistkv ? bytes / bytesPerArgument : Infinity }
  }

  /** Its wall clock, in milliseconds. */
  async readTime(): Promise<number> {
    const [seconds, microseconds] = await this.call<[Bytes, Bytes]>("TIME")
    const time = 1000 * Number(seconds) + Math.floor(Number(microseconds) / 1000)
    this.#clockOffsetMs = time - Date.now()
    return time
  }

  /** Whether a hash's fields can expire. It tries the command, because Valkey always reports the version 7.2. */
  hasFieldDeadlines(): Promise<boolean> {
    // distkv would report the try to its operator, as an unknown command.
    return this.#hasFieldDeadlines ??= this.isDistkv
      ? Promise.resolve(false)
      : this.call("HTTL").then(() => true, (error: Error) => !error.message.includes("unknown command"))
  }

  /** The numbers of the databases that have keys. */
  async listDatabases(): Promise<ReadonlyArray<string>> {
    const info = await this.readInfo("keyspace")
    return [...info].flatMap(([name, value]) => /^db\d+$/.test(name) && /^keys=[1-9]/.test(value) ? name.slice(2) : [])
  }

  async countKeys(database: string): Promise<number> {
    await this.call("SELECT", database)
    return await this.call<number>("DBSIZE")
  }

  async readHead(key: Bytes): Promise<KeyHead> {
    const [{ text: type }, time] = await Promise.all([
      this.call<{ kind: "status"; text: Bytes }>("TYPE", key),
      this.call<number | bigint>(this.hasVersion7 ? "PEXPIRETIME" : "PTTL", key).then(Number)
    ])
    if (time < 0) return { type: time === noDeadline ? type : "none", deadline: noDeadline }
    return { type, deadline: this.hasVersion7 ? time : Date.now() + this.#clockOffsetMs + time }
  }

  async has(key: Bytes): Promise<boolean> {
    return await this.call("EXISTS", key) === 1
  }

  /** Reads some elements. It asks for fewer if they are too large for one reply of distkv. */
  async readPage<Page extends Reply>(request: (count: number) => Request, count: number = elementStep): Promise<Page> {
    try {
      return await this.call<Page>(...request(count))
    } catch (error) {
      if (count === 1 || !(error instanceof ReplyError) || !error.message.includes("reply is too large")) throw error
      return await this.readPage(request, Math.ceil(count / 10))
    }
  }

  /** Runs `SCAN` or one of its relatives. An item may come twice. */
  async *scan(command: Request, step?: number): AsyncGenerator<Array<Bytes>> {
    let cursor = "0"
    do {
      const request = (count: number): Request => [...command, cursor, "COUNT", String(count)]
      const [next, items] = await this.readPage<[Bytes, Array<Bytes>]>(request, step)
      if (items.length > 0) yield items
      cursor = next
    } while (cursor !== "0")
  }

  /** The keys of the selected database. A page has none twice, but another page may repeat it. */
  async *scanKeys(): AsyncGenerator<Array<Bytes>> {
    for await (const keys of this.scan(["SCAN"], keyStep)) yield [...new Set(keys)]
  }
}
