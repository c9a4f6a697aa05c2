/** The variables of the command: those of `run`, with the node's URL. Nothing of `.env` is among them. */
import { Effect } from "effect"
import type { DotEnv } from "../../options/DotEnv.ts"

const describePlace = ({ hostname, port, protocol }: URL): string =>
  `${protocol}//${hostname === "localhost" ? "127.0.0.1" : hostname}:${port || 6379}`

/** Null unless the text is a URL of the node. */
const parseOwn = (text: string, own: URL): URL | null => {
  const url = URL.parse(text)
  return url !== null && describePlace(url) === describePlace(own) ? url : null
}

/** With the password, the command is not locked out by `redis.password` or by the cluster's first token. */
const addPassword = (text: string, own: URL): string => {
  const url = parseOwn(text, own)
  return url?.password !== "" ? text : Object.assign(url, { username: own.username, password: own.password }).href
}

export const makeEnvironment = Effect.fnUntraced(function*(
  redisUrl: string,
  file: DotEnv | null
): Effect.fn.Return<NodeJS.ProcessEnv> {
  const own = new URL(redisUrl)
  const env = Object.fromEntries(Object.entries(process.env).map(([name, text = ""]) => [name, addPassword(text, own)]))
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
