/** The variables of the command: those of `run`, with the node's URL. Nothing of `.env` is among them. */
import { Effect } from "effect"
import type { DotEnv } from "../../options/DotEnv.ts"
import { addPasswords, describePlace, parseOwn } from "../../redis/RedisUrls.ts"

export const makeEnvironment = Effect.fnUntraced(function*(
  redisUrl: string,
  file: DotEnv | null
): Effect.fn.Return<NodeJS.ProcessEnv> {
  const own = new URL(redisUrl)
  const env = { ...process.env, ...addPasswords(process.env, own) }
  const [given, source] = file?.redisUrl === undefined
    ? [process.env["REDIS_URL"] ?? "", "the environment"]
    : [file.redisUrl, file.path]
  if (given === "") return { ...env, REDIS_URL: redisUrl }
  // Only the service can tell what a reference in its own file stands for.
  if (parseOwn(given, own) === null && !(file?.redisUrl !== undefined && given.includes("$"))) {
    yield* Effect.logWarning(
      `REDIS_URL in ${source} does not lead to this node, so the command may use another Redis. Remove the variable, ` +
        `or set it to ${describePlace(own)}`
    )
  }
  return env
})
