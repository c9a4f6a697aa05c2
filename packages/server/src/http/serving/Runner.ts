/** Runs the calls of one request: under its span if it is sampled, and otherwise as the server does. */
import type { IncomingMessage } from "node:http"
import { callsInFibers } from "./HotCalls.ts"
import type { Serving, UnderSpan } from "./Serving.ts"

export type Runner = Pick<Serving, "hot" | "run">

/** `serving` must be the one that the route received, because its `kv` checks the caller's rights. */
export const runnerOf = (serving: Serving, request: IncomingMessage): Runner => {
  const underSpan = serving.sampled?.get(request)
  return underSpan === undefined ? serving : sampledRunner(serving, underSpan)
}

const sampledRunner = (serving: Serving, underSpan: UnderSpan): Runner => {
  const run: Runner["run"] = (effect) => serving.run(underSpan(effect))
  return { run, hot: callsInFibers(serving.kv, run) }
}
