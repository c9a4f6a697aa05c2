/**
 * A function that gives the bucket's credentials stays in the service's thread, and the node's thread asks for them.
 */
import { isError } from "@distkv/core/internal"
import { Clock, Effect } from "effect"
import type { BucketCredentials } from "../bucket/BucketOptions.ts"
import type { NodePlan } from "../plan/ServerPlan.ts"
import type { LastAnswers } from "./LastAnswers.ts"

export type GiveKeys = () => BucketCredentials | Promise<BucketCredentials>

/** Of an error, only the name is sent: its message is the application's, and may contain anything. */
type Answer = { readonly keys: BucketCredentials } | { readonly threw: string }

export const findGiveKeys = ({ options: { backup } }: NodePlan): GiveKeys | undefined => {
  const credentials = typeof backup === "object" ? backup?.credentials : undefined
  return typeof credentials === "function" ? credentials : undefined
}

export const withGiveKeys = <Plan extends NodePlan>(plan: Plan, credentials: GiveKeys | undefined): Plan => ({
  ...plan,
  options: { ...plan.options, backup: { ...plan.options.backup as object, credentials } }
})

/** The function's result may have other members, which cannot be cloned. The bucket checks these four. */
export const answerKeys = (give: GiveKeys): Effect.Effect<Answer> =>
  Effect.promise(async () => {
    try {
      const { accessKeyId, expiration, secretAccessKey, sessionToken } = Object(await give()) as BucketCredentials
      return { keys: { accessKeyId, expiration, secretAccessKey, sessionToken } }
    } catch (cause) {
      return { threw: isError(cause) ? cause.name : "a value" }
    }
  })

const ask = (answers: LastAnswers): Effect.Effect<Answer, { readonly message: string }> =>
  Effect.map(
    answers.ask({ name: "bucketKeys" }, (answer) => "keys" in (answer as Answer)),
    (answer) => answer as Answer
  )

export const askForKeys = (answers: LastAnswers): GiveKeys => async () => {
  const answer = await Effect.runPromise(ask(answers))
  if ("threw" in answer) throw Object.assign(new Error("the credentials function threw"), { name: answer.threw })
  return answer.keys
}

const leastPauseMs = 500
const retryMs = 10_000

/**
 * Asks for keys at once, and again after half of their life. A follower or an idle leader needs none until the process
 * exits, and could not get any then. The bucket reports a function that fails, when it needs keys itself.
 */
export const keepKeysFresh = (answers: LastAnswers): Effect.Effect<never> =>
  Effect.forever(Effect.gen(function*() {
    const answer = yield* Effect.orElseSucceed(ask(answers), () => null)
    if (answer === null || "threw" in answer) return yield* Effect.sleep(retryMs)
    if (answer.keys.expiration == null) return yield* Effect.never
    const leftMs = new Date(answer.keys.expiration).getTime() - (yield* Clock.currentTimeMillis)
    yield* Effect.sleep(leftMs > 0 ? Math.max(leastPauseMs, leftMs / 2) : retryMs)
  }))
