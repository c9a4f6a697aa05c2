/** The option `redis.password`, which works like Redis' `requirepass`. No message here shows it. */
import { InvalidRequest } from "@distkv/core"
import { Effect, Redacted } from "effect"
import { existsSync } from "node:fs"
import { dirname, resolve } from "node:path"
import { readTokenText } from "../access/TokenFile.ts"
import type { RedisOptions } from "../options/ServerConfig.ts"

const maxBytes = 1024

const invalid = (message: string): InvalidRequest => new InvalidRequest({ message })

const readFile = Effect.fnUntraced(function*(file: unknown, base: string): Effect.fn.Return<string, InvalidRequest> {
  if (typeof file !== "string" || file === "") return yield* invalid("redis.passwordFile must be the path of a file")
  // The password itself may have been given in the place of its file.
  const name = dirname(file) !== "." && existsSync(dirname(file)) ? ` ${file}` : ""
  return yield* Effect.mapError(
    readTokenText(resolve(base, file)),
    (code) => invalid(`the file${name} for redis.password cannot be read (${code})`)
  )
})

/** The password that the options give, or their file, whose path is relative to `base`. Undefined without both. */
export const readUserPassword = Effect.fnUntraced(function*(
  { password, passwordFile }: RedisOptions,
  base: string = "."
): Effect.fn.Return<Redacted.Redacted | undefined, InvalidRequest> {
  if (password === undefined && passwordFile === undefined) return undefined
  if (password !== undefined && passwordFile !== undefined) {
    return yield* invalid("give redis.password or redis.passwordFile, not both")
  }
  const given: unknown = passwordFile === undefined ? password : yield* readFile(passwordFile, base)
  const text: unknown = Redacted.isRedacted(given) ? Redacted.value(given) : given
  const source = passwordFile === undefined ? "redis.password" : `the password in ${passwordFile}`
  if (typeof text !== "string") return yield* invalid("redis.password must be a string")
  // Redis takes an empty one for none, so a variable that is missing would open the port.
  if (text === "") return yield* invalid(`${source} is empty`)
  return /[\r\n]/.test(text) || Buffer.byteLength(text) > maxBytes
    ? yield* invalid(`${source} must be one line of at most ${maxBytes} bytes`)
    : Redacted.make(text)
})
