/** `GET /version` and `GET /health`. They need no credentials, and use only the node's own state. */
import { Effect } from "effect"
import { type Answer, jsonAnswer } from "../../http/protocol/Answer.ts"
import type { Shared } from "../../http/serving/Serving.ts"
import { etcdVersion } from "../cluster/Version.ts"

export type Probe = (shared: Shared, query: URLSearchParams) => Effect.Effect<Answer>

const version = jsonAnswer(
  JSON.stringify({ etcdserver: etcdVersion, etcdcluster: etcdVersion.replace(/\d+$/, "0") }),
  ""
)

/** In etcd's words, if it has any. */
const findIllness = Effect.fnUntraced(function*({ state, status }: Shared, query: URLSearchParams) {
  const { disk, ready } = yield* status
  if (state.draining || state.stopped || !ready.open) return "SERVER STOPPED"
  const isStalled = disk?.state === "stalled"
  if (!ready.storage && !isStalled && !query.getAll("exclude").includes("NOSPACE")) return "ALARM NOSPACE"
  if (query.get("serializable") === "true") return null
  if (isStalled) return "DISK STALLED"
  if (ready.bucket === false) return "BUCKET UNREACHABLE"
  if (!ready.leader) return "RAFT NO LEADER"
  return ready.applied ? null : "RAFT BEHIND"
}, Effect.orElseSucceed(() => "SERVER STOPPED"))

const health: Probe = (shared, query) =>
  Effect.map(findIllness(shared, query), (reason) =>
    reason === null
      ? jsonAnswer('{"health":"true","reason":""}', "")
      : { ...jsonAnswer(JSON.stringify({ health: "false", reason }), ""), status: 503 })

export const probes: ReadonlyMap<string, Probe> = new Map([
  ["/version", () => Effect.succeed(version)],
  ["/health", health]
])
