/** The variables of the command: those of `run`, with the node's URL and a marker. Nothing of `.env` is among them. */
import { Effect, Record } from "effect"
import type { DotEnv } from "../../options/DotEnv.ts"
import { childMarkers, logWarnings } from "../../options/VariableChecks.ts"
import { addPasswords, describePlace, parseOwn } from "../../redis/RedisUrls.ts"

/** Also matches the schemes of Celery and others, such as `redis+socket://` and `sentinel://`. */
const redisScheme = /^(\w+\+)?(rediss?|valkeys?|sentinel)([+-]\w+)?:\/\//i

/** What to do about a variable that names another Redis. */
const findRemedy = (name: string, value: string, own: URL): string | undefined => {
  if (value === "") return undefined
  if (name === "REDIS_URL" || redisScheme.test(value)) {
    if (parseOwn(value, own) !== null) return undefined
    return `${name === "REDIS_URL" ? "Remove the variable, or set" : "Set"} it to ${describePlace(own)}`
  }
  if (!/(^|_)REDIS_HOST(NAME)?$/.test(name)) return undefined
  const isOwn = [value, `${value}:${own.port}`].some((host) => parseOwn(`${own.protocol}//${host}`, own) !== null)
  return isOwn ? undefined : `Set it to ${own.hostname}`
}

/** A value may contain a password, so only its variable is named. */
export const listOtherServers = (variables: NodeJS.ProcessEnv, source: string, own: URL): ReadonlyArray<string> =>
  Object.entries(variables).flatMap(([name, value = ""]) => {
    const remedy = findRemedy(name, value, own)
    return remedy === undefined
      ? []
      : [`${name} in ${source} does not lead to this node, so the command may use another Redis. ${remedy}`]
  })

export const makeEnvironment = Effect.fnUntraced(function*(
  redisUrl: string,
  file: DotEnv | null
): Effect.fn.Return<NodeJS.ProcessEnv> {
  const own = new URL(redisUrl)
  yield* logWarnings(listOtherServers(process.env, "the environment", own))
  if (file !== null) {
    // Only the service can tell what a reference in its own file stands for.
    const literal = Record.filter(file.serviceVariables, (value) => !value.includes("$"))
    yield* logWarnings(listOtherServers(literal, file.path, own))
  }
  const given = process.env["REDIS_URL"] ?? file?.serviceVariables["REDIS_URL"] ?? ""
  const env = { ...process.env, ...addPasswords(process.env, own), [childMarkers.run]: String(process.pid) }
  if (given === "") return { ...env, REDIS_URL: redisUrl }
  return env
})
