/** The files in a data directory with which its owner reaches the running node, whatever tokens the cluster has. */
import { type HostPort, InvalidRequest } from "@distkv/core"
import { formatHostPort } from "@distkv/core/internal"
import { replaceFile } from "@distkv/files"
import { fileSystem } from "@distkv/files/internal"
import { Effect, Redacted } from "effect"
import { join } from "node:path"
import { newSecret, operatorStart } from "./Secrets.ts"
import { readTokenText } from "./TokenFile.ts"

export const operatorFiles = { token: "operator.token", url: "operator.url", listen: "operator.listen" } as const

export const writePrivately = async (file: string, text: string): Promise<void> => {
  // An old file may be a link, or readable by others.
  await fileSystem.rm(file, { force: true })
  await replaceFile(file, `${text}\n`, { mode: 0o600 })
}

/** A token as `distkv secret` prints it has 64 characters after its prefix. */
const isStrongToken = (text: string): boolean => /^dkv_\w{32,200}$/.test(text)

/** The token in the file, which must be none of the cluster's secrets. Without a file, a new token. */
export const chooseOperatorToken = Effect.fnUntraced(function*(
  file: string | undefined,
  secrets: ReadonlyArray<Redacted.Redacted>
): Effect.fn.Return<Redacted.Redacted, InvalidRequest> {
  if (file === undefined) return Redacted.make(newSecret(operatorStart))
  const invalid = (flaw: string) => new InvalidRequest({ message: `the operator's token file ${flaw}` })
  if (isStrongToken(file.trim())) return yield* invalid("must be given by its name, not by the token")
  const token = yield* Effect.mapError(readTokenText(file), (code) => invalid(`${file} cannot be read (${code})`))
  if (!isStrongToken(token)) {
    return yield* invalid(
      `${file} must contain only a token: dkv_ and 32 to 200 letters or digits, as distkv secret prints it`
    )
  }
  return secrets.some((one) => Redacted.value(one) === token)
    ? yield* invalid(`${file} contains the cluster's secret, which must not cross the network: run distkv secret again`)
    : Redacted.make(token)
})

/** The node must hold the directory's lock. It also runs without the files, so that it can start on a full disk. */
export const writeOperatorFiles = Effect.fnUntraced(function*(
  dataDir: string,
  listener: HostPort & { readonly url: string },
  token: Redacted.Redacted
): Effect.fn.Return<void> {
  const written = Effect.tryPromise(async () => {
    await writePrivately(join(dataDir, operatorFiles.token), Redacted.value(token))
    await writePrivately(join(dataDir, operatorFiles.url), listener.url)
    await writePrivately(join(dataDir, operatorFiles.listen), formatHostPort(listener))
  })
  yield* Effect.catch(
    written,
    ({ cause }) => Effect.logWarning(`commands cannot use --data-dir ${dataDir} until the next start: ${String(cause)}`)
  )
})
