/** The JSON form of the protocol, as Patroni and APISIX use it. */
import { setTimeout as sleep } from "node:timers/promises"
import { open } from "../Http.ts"
import type { Judge } from "../Judge.ts"
import { defineQuestions, type List } from "./Questions.ts"

const base64 = (text: string): string => Buffer.from(text).toString("base64")

const measured = /^(raftIndex|raftTerm|raftAppliedIndex|dbSize|dbSizeInUse|hash|etcdserver|etcdcluster)$/

/** Replaces a value that differs by nature. Its type stays visible. */
const mask = (name: string, value: unknown): unknown => {
  if (["cluster_id", "member_id", "raft_term"].includes(name)) return undefined
  if (measured.test(name)) return `<${typeof value}>`
  if (typeof value !== "string") return value
  if (["ID", "lease", "leader"].includes(name) && /^\d{8,}$/.test(value)) return "<drawn>"
  if (name === "version" && /^3\.\d+\.\d+$/.test(value)) return "<version>"
  if (name === "TTL" && /^[45]\d$/.test(value)) return "<nearly 60>"
  if (name === "key") return Buffer.from(value, "base64").toString().replace(/\/[0-9a-f]{8,}$/, "/<drawn>")
  return value.replace(/127\.0\.0\.1:\d+/, "<address>")
}

const sortFields = (_: string, value: unknown): unknown =>
  typeof value === "object" && value !== null && !Array.isArray(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => a < b ? -1 : 1))
    : value

/**
 * The order of fields and the white space are free. Of an error, the code and the message are compared: etcd's own
 * builds repeat the message as `error`, and Debian's does not. The words of a JSON parser are free too.
 */
const normalize = (line: string): string => {
  if (!line.startsWith("{")) return line
  const json = JSON.parse(line, mask) as { readonly code?: number; readonly message?: string }
  if (json.code === undefined) return JSON.stringify(json, sortFields)
  return `error ${json.code} ${/^(etcdserver|election):/.test(json.message ?? "") ? json.message : "<text>"}`
}

/** A watch does not end, so it is read until it has shown `lines` lines and then been quiet for a moment. */
const readAnswer = async (url: string, body: string | undefined, lines: number): Promise<string> => {
  const response = await open(url, { method: body === undefined ? "GET" : "POST", body })
  let text = ""
  response.setEncoding("utf8").on("data", (piece: string) => text += piece).on(
    "error",
    (error) => text += error.message
  )
  const deadline = performance.now() + 10_000
  while (!response.readableEnded && text.split("\n").length <= lines && performance.now() < deadline) await sleep(10)
  if (!response.readableEnded) await sleep(250)
  const ending = response.readableEnded ? "" : ", and it stays open"
  const answer = text.trim().split("\n").map(normalize).join(" ⏎ ")
  response.destroy()
  // For a failed precondition, etcd's own builds answer 412, and Debian's 400.
  const status = response.statusCode === 412 && answer.startsWith("error 9") ? 400 : response.statusCode
  if (status === 404 && !answer.includes("etcdserver")) return "404"
  return `${status} ${body === undefined ? "" : response.headers["content-type"]?.split(";")[0]} ${answer}${ending}`
}

/** A body that is a string is sent as it is. Without one, the method is GET. */
type Question = readonly [question: string, path: string, body?: object | string, lines?: number]

const defineList = (name: string, questions: ReadonlyArray<Question>): List => ({
  name,
  ask: async ({ members: [member] }, note) => {
    for (const [question, path, json, lines = Infinity] of questions) {
      const body = typeof json === "object" ? JSON.stringify(json) : json
      note(question, `${path} ${body ?? ""}`, await readAnswer(`${member?.url}${path}`, body, lines))
    }
  }
})

const [a, b, x, one] = ["a", "b", "x", "1"].map(base64)

const keys = defineList("json-keys", [
  ["the version", "/version"],
  ["the health", "/health"],
  ["put", "/v3/kv/put", { key: a, value: one }],
  ["put with the previous entry", "/v3/kv/put", { key: a, value: base64("2"), prev_kv: true }],
  ["get", "/v3/kv/range", { key: a }],
  ["get of an absent key", "/v3/kv/range", { key: base64("none") }],
  ["enums by name, and a number as a string", "/v3/kv/range", {
    key: a,
    range_end: b,
    sort_order: "DESCEND",
    sort_target: "MOD",
    limit: "1",
    serializable: true
  }],
  ["enums by number", "/v3/kv/range", { key: a, range_end: b, sort_order: 2, sort_target: 3 }],
  ["a count", "/v3/kv/range", { key: a, range_end: b, limit: 1, count_only: true }],
  ["a txn", "/v3/kv/txn", {
    compare: [{ target: "CREATE", create_revision: "0", key: x }],
    success: [{ request_put: { key: x, value: one } }]
  }],
  ["names in camel case", "/v3/kv/txn", {
    compare: [{ target: "CREATE", createRevision: 0, key: x }],
    success: [{ requestPut: { key: x, value: one } }],
    failure: [{ requestRange: { key: x } }]
  }],
  ["no key", "/v3/kv/put", { value: one }],
  ["no body", "/v3/kv/put", ""],
  ["a future revision", "/v3/kv/range", { key: a, revision: 999 }],
  ["an unknown lease", "/v3/kv/put", { key: a, lease: "77" }],
  ["a number for bytes", "/v3/kv/put", { key: 5 }],
  ["an unknown field", "/v3/kv/put", { nokey: a }],
  ["no JSON", "/v3/kv/put", "no json"],
  ["an unknown path", "/v3/kv/nothing", {}],
  ["a watch from the past", "/v3/watch", { create_request: { key: x, start_revision: "1" } }, 2],
  ["a watch of an inverted range", "/v3/watch", { create_request: { key: base64("z"), range_end: a } }, 1],
  ["compaction", "/v3/kv/compaction", { revision: "3" }],
  ["a watch from a compacted revision", "/v3/watch", { create_request: { key: a, start_revision: "1" } }, 2],
  ["delete of all keys", "/v3/kv/deleterange", { key: "AA==", range_end: "AA==", prev_kv: true }],
  ["a watch of a delete", "/v3/watch", { create_request: { key: a, start_revision: 5, prev_kv: true } }, 2],
  ["the path of etcd 3.3", "/v3beta/kv/range", { key: a }]
])

const coordination = defineList("json-coordination", [
  ["grant with an id", "/v3/lease/grant", { TTL: "60", ID: "7" }],
  ["the same id again", "/v3/lease/grant", { TTL: 60, ID: 7 }],
  ["the list of leases", "/v3/lease/leases", {}],
  ["grant", "/v3/lease/grant", { TTL: 60 }],
  ["keep-alive", "/v3/lease/keepalive", { ID: "7" }],
  ["keep-alive of an unknown lease", "/v3/lease/keepalive", { ID: "8" }],
  ["time to live", "/v3/lease/timetolive", { ID: "7", keys: true }],
  ["revoke", "/v3/lease/revoke", { ID: "7" }],
  ["revoke again, by the older path", "/v3/kv/lease/revoke", { ID: "7" }],
  ["members", "/v3/cluster/member/list", {}],
  ["status", "/v3/maintenance/status", {}],
  ["authenticate without users", "/v3/auth/authenticate", { name: "root", password: "x" }],
  ["lock", "/v3/lock/lock", { name: base64("lock") }],
  ["campaign", "/v3/election/campaign", { name: base64("el"), value: base64("me") }],
  ["the leader", "/v3/election/leader", { name: base64("el") }],
  ["observe", "/v3/election/observe", { name: base64("el") }, 1],
  ["no leader", "/v3/election/leader", { name: base64("none") }]
])

export const json: Judge = defineQuestions("json", "questions to the JSON routes, beside etcd", [keys, coordination])
