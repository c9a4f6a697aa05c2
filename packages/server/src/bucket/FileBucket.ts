/**
 * A bucket in a folder. An object is written and synced under another name, and then linked, which fails if its key
 * exists. The folder itself is never created: if it lies inside a volume, it is missing while that is not mounted.
 */
import { type Bucket, BucketFailed, describeThrown, type KeyPage } from "@distkv/core/internal"
import { readFileIfPresent, syncDirectory } from "@distkv/files"
import { codeOf, fileSystem } from "@distkv/files/internal"
import { Clock, Effect } from "effect"
import { randomBytes } from "node:crypto"
import { dirname, join } from "node:path"
import { checkKey, isKey } from "./Keys.ts"

/** The folder of objects that are being written. No key begins with a dot. */
const pendingFolder = ".pending"

/** Older files there are left from crashes. A writer that was paused for so long fails, and tries again. */
const leftoverMs = 3_600_000

/** Each page reads its whole folder, so pages are large. */
const pageKeys = 10_000

const needsLinks = "use a file system that has hard links, or S3"
const needsRights = "give the node's user the right to read and write the folder"
const needsSpace = "free some space, or shorten backupKeep"

const remedies: Readonly<Record<string, readonly [remedy: string, isTransient: boolean]>> = {
  EACCES: [needsRights, false],
  EDQUOT: [needsSpace, true],
  ENOSPC: [needsSpace, true],
  ENOSYS: [needsLinks, false],
  ENOTSUP: [needsLinks, false],
  EPERM: [`${needsRights}, and ${needsLinks}`, false],
  EROFS: ["mount the volume for writing", false]
}

/** Null if the call fails with one of these codes. */
const unless = async <A>(codes: ReadonlyArray<string>, call: Promise<A>): Promise<A | null> => {
  try {
    return await call
  } catch (cause) {
    if (codes.includes(codeOf(cause) ?? "")) return null
    throw cause
  }
}

const writeDurably = async (path: string, bytes: Uint8Array): Promise<void> => {
  const file = await fileSystem.open(path, "wx", 0o600)
  try {
    for (let at = 0; at < bytes.length;) {
      const { bytesWritten } = await file.write(bytes, at, bytes.length - at, at)
      if (bytesWritten === 0) throw new Error(`only ${at} of ${bytes.length} bytes could be written`)
      at += bytesWritten
    }
    await file.sync()
  } finally {
    await file.close()
  }
}

class Folder {
  private readonly url: string
  private readonly root: string
  /** The device on which this process has stored an object. */
  private device: number | null = null
  private clearedAt = -Infinity

  constructor(url: string, root: string) {
    this.url = url
    this.root = root
  }

  async create(key: string, bytes: Uint8Array, now: number): Promise<boolean> {
    const device = await this.check()
    const pending = join(this.root, pendingFolder)
    await unless(["EEXIST"], fileSystem.mkdir(pending, { mode: 0o700 }))
    if (Math.abs(now - this.clearedAt) > leftoverMs) await this.clear(pending, now)
    const temporary = join(pending, randomBytes(12).toString("hex"))
    try {
      await writeDurably(temporary, bytes)
      const folders = foldersOf(key).map((folder) => join(this.root, folder))
      for (const folder of folders) await unless(["EEXIST"], fileSystem.mkdir(folder, { mode: 0o700 }))
      const isNew = await unless(["EEXIST"], fileSystem.link(temporary, join(this.root, key))) !== null
      // Also what another writer has made: it may have crashed before it synced.
      for (const folder of [this.root, ...folders]) await syncDirectory(folder)
      this.device = device
      return isNew
    } finally {
      await fileSystem.rm(temporary, { force: true })
    }
  }

  async read(key: string): Promise<Uint8Array | null> {
    const bytes = await readFileIfPresent(join(this.root, key))
    if (bytes === null) await this.check()
    return bytes
  }

  async age(key: string): Promise<number | null> {
    await this.check()
    const found = await unless(["ENOENT"], fileSystem.stat(join(this.root, key)))
    if (found === null) return null
    // Some file systems keep only whole seconds.
    const grainMs = found.mtimeMs % 1000 === 0 ? 2000 : 20
    return Math.max(0, await this.now() - found.mtimeMs - grainMs)
  }

  async list(prefix: string, after: string): Promise<KeyPage> {
    const keys: Array<string> = []
    await this.collect("", prefix, after, keys)
    await this.check()
    return { keys: keys.slice(0, pageKeys), more: keys.length > pageKeys }
  }

  /** A new file shows the time of the file server, which may not be this machine's. */
  async now(): Promise<number> {
    await this.check()
    const temporary = join(this.root, pendingFolder, randomBytes(12).toString("hex"))
    await unless(["EEXIST"], fileSystem.mkdir(dirname(temporary), { mode: 0o700 }))
    try {
      await writeDurably(temporary, new Uint8Array(1))
      return (await fileSystem.stat(temporary)).mtimeMs
    } finally {
      await fileSystem.rm(temporary, { force: true })
    }
  }

  async remove(key: string): Promise<void> {
    const path = join(this.root, key)
    if (await unless(["ENOENT"], fileSystem.unlink(path)) === null) return void await this.check()
    await unless(["ENOENT"], syncDirectory(dirname(path)))
    for (const folder of foldersOf(key).toReversed()) {
      if (await unless(["ENOTEMPTY", "EEXIST", "ENOENT"], fileSystem.rmdir(join(this.root, folder))) === null) return
    }
  }

  /** Fails unless the folder is there, and returns its device. */
  private async check(): Promise<number> {
    const found = await unless(["ENOENT", "ENOTDIR"], fileSystem.stat(this.root))
    if (found?.isDirectory() !== true) throw this.missing("is not an existing folder: mount its volume, or create it")
    if (this.device !== null && found.dev !== this.device && (await fileSystem.readdir(this.root)).length === 0) {
      throw this.missing("has become an empty folder on another device: mount its volume again")
    }
    return found.dev
  }

  private missing(problem: string): BucketFailed {
    return new BucketFailed({ message: `${this.url} ${problem}`, isTransient: false })
  }

  private async clear(pending: string, now: number): Promise<void> {
    for (const name of await fileSystem.readdir(pending)) {
      const found = await unless(["ENOENT"], fileSystem.stat(join(pending, name)))
      if (found !== null && now - found.mtimeMs > leftoverMs) await fileSystem.rm(join(pending, name), { force: true })
    }
    this.clearedAt = now
  }

  /** Adds the keys below `folder`, which is empty or ends in a slash, until there are more than a page. */
  private async collect(folder: string, prefix: string, after: string, keys: Array<string>): Promise<void> {
    const names = await unless(["ENOENT"], fileSystem.listFolder(join(this.root, folder))) ?? []
    const wanted = names.map((name) => folder + name).filter((path) =>
      path.endsWith("/")
        ? (path > after || after.startsWith(path)) && (path.startsWith(prefix) || prefix.startsWith(path)) &&
          isKey(path.slice(0, -1))
        : path > after && path.startsWith(prefix) && isKey(path)
    )
    for (const path of wanted.sort()) {
      if (keys.length > pageKeys) return
      if (path.endsWith("/")) await this.collect(path, prefix, after, keys)
      else keys.push(path)
    }
  }
}

/** `a` and `a/b` for `a/b/c`. */
const foldersOf = (key: string): Array<string> => Array.from(key.matchAll(/\//g), ({ index }) => key.slice(0, index))

export const fileBucket = (url: string, root: string): Bucket => {
  const folder = new Folder(url, root)
  const attempt = <A>(what: string, call: () => Promise<A>): Effect.Effect<A, BucketFailed> =>
    Effect.tryPromise({
      try: call,
      catch: (cause) => {
        if (cause instanceof BucketFailed) return cause
        const [remedy, isTransient] = remedies[codeOf(cause) ?? ""] ?? [null, true]
        const message = `could not ${what} in ${url} (${describeThrown(cause)})${remedy === null ? "" : `: ${remedy}`}`
        return new BucketFailed({ message, isTransient })
      }
    })
  const onKey = <A>(verb: string, key: string, call: () => Promise<A>): Effect.Effect<A, BucketFailed> =>
    Effect.andThen(checkKey(url, key), attempt(`${verb} ${key}`, call))
  return {
    url,
    create: (key, bytes) =>
      Effect.flatMap(Clock.currentTimeMillis, (now) => onKey("create", key, () => folder.create(key, bytes, now))),
    read: (key) => onKey("read", key, () => folder.read(key)),
    age: (key) => onKey("find the age of", key, () => folder.age(key)),
    list: (prefix, after = "") => attempt("list keys", () => folder.list(prefix, after)),
    remove: (key) => onKey("remove", key, () => folder.remove(key)),
    now: () => attempt("create a file", () => folder.now())
  }
}
