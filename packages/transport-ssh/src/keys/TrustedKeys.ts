/**
 * The currently trusted keys, which are read again whenever their files change.
 *
 * File watchers are unreliable across editors and file systems, so the files are checked at every authentication, at
 * regular intervals, and on demand. An empty or missing file trusts no key; an unreadable one keeps its previous keys.
 * The keys of members are trusted additionally, if the node is configured for that.
 */
import * as path from "node:path"
import type { Log } from "../SshLog.ts"
import { type AuthorizedKey, blobOf, findKey, parseAuthorizedKeys } from "./AuthorizedKeys.ts"
import { trustFiles } from "./Keys.ts"
import { WatchedKeyFile } from "./WatchedKeyFile.ts"

const maxVerdicts = 1024

export class TrustedKeys {
  private readonly files: ReadonlyArray<WatchedKeyFile<AuthorizedKey>>
  private merged: ReadonlyArray<AuthorizedKey> = []
  private members: ReadonlyArray<AuthorizedKey> = []
  private changed = false
  /** Cached results of `has` since the last change of the keys. A node checks the same few keys often. */
  private readonly verdicts = new Map<string, boolean>()

  constructor(dataDir: string, log: Log) {
    this.files = trustFiles.map((name) => new WatchedKeyFile(path.resolve(dataDir, name), parseAuthorizedKeys, log))
  }

  /** The file to which a trusted key is added, for messages. */
  get path(): string {
    return this.files[0]?.path ?? ""
  }

  /** The path of an unreadable file; null if both are readable or missing. */
  get unreadable(): string | null {
    return this.files.find((file) => !file.readable)?.path ?? null
  }

  /** The trusted key with this wire form. */
  find(blob: Uint8Array): AuthorizedKey | undefined {
    return findKey(this.merged, blob) ?? findKey(this.members, blob)
  }

  /** Replaces the trusted keys of members. True if a previous one was removed. */
  setMembers(publicKeys: ReadonlyArray<string>): boolean {
    const before = this.members
    this.members = parseAuthorizedKeys(publicKeys.join("\n")).keys
    this.verdicts.clear()
    return before.some((key) => !publicKeys.includes(key.publicKey))
  }

  /** True if this key is trusted. */
  has(publicKey: string): boolean {
    const known = this.verdicts.get(publicKey)
    if (known !== undefined) return known
    const trusted = this.find(blobOf(publicKey)) !== undefined
    if (this.verdicts.size < maxVerdicts) this.verdicts.set(publicKey, trusted)
    return trusted
  }

  /** True if the set of keys has changed since the last call. */
  takeChange(): boolean {
    const { changed } = this
    this.changed = false
    return changed
  }

  /** Reads the files that have changed, or all of them if `always`. */
  refresh(always = false): void {
    const before = this.merged
    let read = false
    for (const file of this.files) if (file.refresh(always)) read = true
    if (!read) return
    const keys = new Map(this.files.flatMap((file) => file.keys).map((key) => [key.publicKey, key]))
    this.merged = [...keys.values()]
    this.verdicts.clear()
    if (before.length !== keys.size || before.some((key) => !keys.has(key.publicKey))) this.changed = true
  }
}
