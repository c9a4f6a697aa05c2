/** Patroni asks for the members before it authenticates, which etcd 3.5 allows. It gets their URLs and nothing else. */
import { Effect } from "effect"
import { type Method, unary } from "../calls/Method.ts"

/** Takes the place of the method with the same path if a request has no credential. */
export const listClientUrls: Method = unary({
  path: "/etcdserverpb.Cluster/MemberList",
  json: [],
  request: "MemberListRequest",
  response: "MemberListResponse",
  role: "public",
  pool: "localCalls",
  serve: (call) =>
    call.fork(Effect.map(call.node.backend.kv.members.list, (members) => ({
      header: {},
      members: members.flatMap(({ http }) => http === null ? [] : [{ clientURLs: [http] }])
    })))
})
