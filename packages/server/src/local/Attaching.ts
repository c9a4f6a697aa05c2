/**
 * The steps by which the users of a shared directory find its node, or the right to run it.
 *
 * That right is the lock on the empty file `lock.shared`. It is held from before the node binds a port until it has
 * released everything, so its holder is known to share even while it has no socket. The directory's own lock still
 * decides which node may open the data.
 */
import type { Channel } from "@distkv/client/internal"
import { type InvalidRequest, StorageFailed } from "@distkv/core"
import { describeThrown } from "@distkv/core/internal"
import { tryLock } from "@distkv/files"
import { codeOf, makeDataDirectory } from "@distkv/files/internal"
import { readHolder, requireSync } from "@distkv/storage-lmdb/internal"
import { Effect, Result, type Scope } from "effect"
import { realpathSync } from "node:fs"
import { join } from "node:path"
import { authenticate, dial, dialDirectory, wrongProof } from "./Dialing.ts"
import { Purpose } from "./Protocol.ts"
import { identifyDirectory, readSocketFile, removeSocketFile } from "./SocketFile.ts"
import { removeSocketFolder } from "./SocketFolder.ts"
import { channelOverStream } from "./StreamChannel.ts"
import { beginVisit, type Visit } from "./Visit.ts"

const cannotUse = (directory: string) => (cause: unknown): StorageFailed =>
  new StorageFailed({ message: `the directory ${directory} cannot be used: ${describeThrown(cause)}`, cause })

/** Creates the directory if it is missing. The result is the same for all paths that lead to it. */
export const prepareDirectory = (directory: string): Effect.Effect<string, InvalidRequest | StorageFailed> =>
  Effect.andThen(
    requireSync,
    Effect.tryPromise({
      try: async () => {
        await makeDataDirectory(directory)
        return `${identifyDirectory(directory)} ${realpathSync(directory)}`
      },
      catch: cannotUse(directory)
    })
  )

/** The process that holds the directory, in words. */
export const nameHolder = (directory: string): string | undefined => readHolder(directory)?.name

/** Takes the right to run the node, until the scope closes. False if another user has it. */
export const takeTurn = (directory: string): Effect.Effect<boolean, StorageFailed, Scope.Scope> =>
  Effect.map(
    Effect.acquireRelease(
      Effect.try({ try: () => tryLock(join(directory, "lock.shared")), catch: cannotUse(directory) }),
      (lock) => Effect.sync(() => lock?.release())
    ),
    (lock) => lock !== null
  )

/**
 * Removes the socket of a killed owner, on a system where its files still seem to name a holder. Other users would
 * otherwise give up on it while the next node starts. The caller must have the right to run the node.
 */
export const forgetDeadOwner = (directory: string): Effect.Effect<void> =>
  Effect.try({
    try: () => {
      const record = readSocketFile(directory)
      if (record?.shared !== true || readHolder(directory)?.isCertain === true) return
      removeSocketFile(directory, record)
      if (record.path !== null) removeSocketFolder(record.path)
    },
    catch: describeThrown
  }).pipe(Effect.catch((reason) => Effect.logWarning(`the socket of an earlier node cannot be removed: ${reason}`)))

/**
 * Visits the shared node until the scope closes. Null if there is none now. If the directory's holder has started one
 * that cannot be reached, the result is the reason. That holder may be dead, which only `takeTurn` can tell.
 */
export const visitNode = Effect.fnUntraced(function*(
  directory: string
): Effect.fn.Return<Visit | string | null, StorageFailed, Scope.Scope> {
  const record = yield* Effect.try({ try: () => readSocketFile(directory), catch: cannotUse(directory) })
  if (record?.shared !== true) return null
  const dialed = yield* Effect.result(Effect.acquireRelease(
    Effect.tryPromise({ try: () => dial(record), catch: (cause) => ({ cause }) }),
    (socket) => Effect.sync(() => socket.destroy())
  ))
  if (Result.isSuccess(dialed)) {
    const outcome = yield* Effect.promise(() => authenticate(dialed.success, record))
    if (outcome === "proven") return yield* beginVisit(dialed.success)
    return outcome === "wrong" ? wrongProof : null
  }
  const { cause } = dialed.failure
  // The queue of a node that has been paused for long is full.
  if (codeOf(cause) === "EAGAIN") return null
  return readHolder(directory)?.id === record.holder ? describeThrown(cause) : null
})

/** Opens a channel to the directory's node. `name` stands for it in messages. */
export const openChannel = async (directory: string, name: string): Promise<Channel> => {
  const socket = await dialDirectory(directory)
  socket.write(Uint8Array.of(Purpose.frames))
  return channelOverStream(socket, name)
}
