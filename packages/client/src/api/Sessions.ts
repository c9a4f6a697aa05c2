/** Sessions, which make it safe to send a write again. */
import { HttpApiEndpoint, HttpApiGroup, OpenApi } from "effect/http-api"
import { OutcomeJson, SessionJson } from "../contract/Wire.ts"
import { count, timeout, writeFailures } from "./Fields.ts"

const openSession = HttpApiEndpoint.post("openSession", "/v1/sessions", {
  query: timeout,
  success: SessionJson,
  error: writeFailures
}).annotate(
  OpenApi.Description,
  "Opens a session for writes with `Idempotency-Key: <session>:<number>`. A write that is sent again with the same " +
    "number is executed only once, and gets the first result again. A session remembers its last 1,024 numbers. " +
    "There are at most 4,096 sessions; a new one replaces the least recently used one of the credential " +
    "that has the most."
)

const outcome = HttpApiEndpoint.get("outcome", "/v1/cluster/outcome", {
  query: { ...timeout, session: count("a session id"), sequence: count("a number within the session") },
  success: OutcomeJson,
  error: writeFailures
}).annotate(
  OpenApi.Description,
  "Tells the outcome of a write in a session. `notApplied` is final: the call makes sure that the write will never " +
    "be executed. The status is 410 if the session or the number is no longer remembered."
)

export const Sessions = HttpApiGroup.make("sessions").add(openSession).add(outcome)
