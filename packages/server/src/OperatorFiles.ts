/** The files in a data directory with which its owner reaches the running node, whatever tokens the cluster has. */
import type { HostPort } from "@distkv/core"
import { formatHostPort } from "@distkv/core/internal"
import { replaceFile } from "@distkv/files"
import { Effect, Redacted } from "effect"
import { rm } from "node:fs/promises"
import { join } from "node:path"
import { newSecret, operatorStart } from "./access/Secrets.ts"

export const operatorFiles = { token: "operator.token", url: "operator.url", listen: "operator.listen" } as const

const write = async (file: string, text: string): Promise<void> => {
  // An old file may be a link, or readable by others.
  await rm(file, { force: true })
  await replaceFile(file, `${text}\n`, { mode: 0o600 })
}

/** The node must hold the directory's lock. It also runs without the files, so that it can start on a full disk. */
export const newOperatorToken = Effect.fnUntraced(function*(
  dataDir: string,
  listener: HostPort & { readonly url: string }
): Effect.fn.Return<Redacted.Redacted> {
  const secret = newSecret(operatorStart)
  const written = Effect.tryPromise(async () => {
    await write(join(dataDir, operatorFiles.token), secret)
    await write(join(dataDir, operatorFiles.url), listener.url)
    await write(join(dataDir, operatorFiles.listen), formatHostPort(listener))
  })
  yield* Effect.catch(
    written,
    ({ cause }) => Effect.logWarning(`commands cannot use --data-dir ${dataDir} until the next start: ${String(cause)}`)
  )
  return Redacted.make(secret)
})
