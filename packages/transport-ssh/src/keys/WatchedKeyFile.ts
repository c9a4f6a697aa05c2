/** The keys in one file. An empty or missing file has none; an unreadable one keeps its previous keys. */
import { describeThrown } from "@distkv/core/internal"
import * as fs from "node:fs"
import type { Log } from "../SshLog.ts"
import type { AuthorizedKey, ParsedKeys } from "./AuthorizedKeys.ts"

/** A file that was changed within this time, in milliseconds, may change again with the same metadata. */
const settlingMs = 100

export class WatchedKeyFile<Key extends AuthorizedKey> {
  readonly path: string
  keys: ReadonlyArray<Key> = []
  readable = true
  /** The file's metadata when it was read; null if it must be read again. */
  private stamp: string | null = null
  private readonly parse: (content: Uint8Array | string) => ParsedKeys<Key>
  private readonly log: Log

  constructor(path: string, parse: (content: Uint8Array | string) => ParsedKeys<Key>, log: Log) {
    this.path = path
    this.parse = parse
    this.log = log
  }

  /** Reads the file if it has changed, or if `always`. True if it did. */
  refresh(always: boolean): boolean {
    try {
      const found = fs.statSync(this.path, { throwIfNoEntry: false, bigint: true })
      const stamp = found === undefined ? "missing" : `${found.mtimeNs} ${found.ctimeNs} ${found.size} ${found.ino}`
      if (!always && stamp === this.stamp) return false
      const parsed = this.parse(found === undefined ? "" : fs.readFileSync(this.path))
      const settled = found === undefined || Date.now() - Number(found.mtimeMs) > settlingMs
      if (this.stamp !== stamp) {
        for (const { line, reason } of parsed.rejected) {
          this.log("warn", `${this.path}, line ${line} is not trusted: ${reason}`)
        }
      }
      this.stamp = settled ? stamp : null
      this.keys = parsed.keys
      this.readable = true
      return true
    } catch (cause) {
      // If the file was just removed, the next check will find it missing.
      if (this.readable) {
        const why = describeThrown(cause)
        this.log("error", `${this.path} cannot be read; the keys read from it earlier remain trusted: ${why}`)
      }
      this.readable = false
      this.stamp = null
      return false
    }
  }
}
