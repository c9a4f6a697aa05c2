/**
 * A function that gives the bucket's credentials stays in the service's thread, and the node's thread asks for them.
 */
import { isError } from "@distkv/core/internal"
import { Effect } from "effect"
import type { BucketCredentials } from "../bucket/BucketOptions.ts"
import type { NodePlan } from "../ServerPlan.ts"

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

export const askForKeys = (ask: Effect.Effect<unknown, unknown>): GiveKeys => async () => {
  const answer = await Effect.runPromise(ask) as Answer
  if ("threw" in answer) throw Object.assign(new Error("the credentials function threw"), { name: answer.threw })
  return answer.keys
}
