import { outcomeText } from "@distkv/client/internal"
import { Effect } from "effect"
import { jsonAnswer } from "../protocol/Answer.ts"
import type { Rows } from "../serving/Route.ts"

export const sessions: Rows<"sessions"> = {
  openSession: {
    operation: "session",
    rights: "write",
    call: ({ kv, view }, { query }) =>
      Effect.map(kv.openSession(query), ({ session }) => jsonAnswer(JSON.stringify({ session }), view.headers()))
  },
  outcome: {
    operation: "session",
    rights: "write",
    call: ({ kv, view }, { query: { sequence, session, ...options } }) =>
      Effect.map(kv.outcome(session, sequence, options), (outcome) => jsonAnswer(outcomeText(outcome), view.headers()))
  }
}
