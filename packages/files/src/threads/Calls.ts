/** File calls on the threads that all nodes of this event loop share. */
import { constants, type Stats } from "node:fs"
import type { Request } from "./FileThread.ts"
import { FileThreads, type Job, submitToSharedPool } from "./FileThreads.ts"
import { runInSharedPool } from "./runInSharedPool.ts"

let threads: FileThreads | undefined

/** Deno's workers cannot use each other's descriptors. */
const sharesDescriptors = process.versions["deno"] === undefined

const send = (request: Request): Promise<unknown> =>
  sharesDescriptors ? (threads ??= new FileThreads()).run(request) : runInSharedPool(request)

/** Makes a call without a promise. */
export const submitJob = (job: Job): void =>
  sharesDescriptors ? (threads ??= new FileThreads()).submit(job) : submitToSharedPool(job)

/** Keeps the threads until the result is called. With little memory, fewer of them start. */
export const holdFileThreads = (memoryBytes: number = Infinity): () => void => {
  threads ??= new FileThreads()
  threads.limitMemory(memoryBytes)
  return threads.hold()
}

/** Calls the function of `node:fs` that has this name. */
export const callOnThread = <A = void>(name: string, ...args: ReadonlyArray<unknown>): Promise<A> =>
  send({ name, args }) as Promise<A>

/** Resolves with the number of bytes written, which may be fewer than given. They must not change until then. */
export const writeOnThread = (
  descriptor: number,
  pieces: ReadonlyArray<Uint8Array>,
  position: number | null
): Promise<number> => send({ descriptor, pieces, position }) as Promise<number>

/** The same as `callOnThread` for a call that returns bytes. */
export const readOnThread = async (name: "read" | "readFile", ...args: ReadonlyArray<unknown>): Promise<Buffer> => {
  const { buffer, byteLength, byteOffset } = await callOnThread<Uint8Array>(name, ...args)
  return Buffer.from(buffer, byteOffset, byteLength)
}

type StatNumbers = Pick<Stats, "blocks" | "dev" | "gid" | "ino" | "mode" | "mtimeMs" | "nlink" | "size" | "uid">

export type FileStats = StatNumbers & Pick<Stats, "isDirectory" | "isFIFO" | "isFile" | "isSymbolicLink">

/** Methods do not cross threads, so they are added here. */
export const statOnThread = async (name: "fstat" | "lstat" | "stat", file: string | number): Promise<FileStats> => {
  const numbers = await callOnThread<StatNumbers>(name, file)
  const is = (type: number) => (): boolean => (numbers.mode & constants.S_IFMT) === type
  return Object.assign(numbers, {
    isDirectory: is(constants.S_IFDIR),
    isFIFO: is(constants.S_IFIFO),
    isFile: is(constants.S_IFREG),
    isSymbolicLink: is(constants.S_IFLNK)
  })
}
