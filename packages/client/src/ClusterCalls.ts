/** The calls under `/v1/cluster` that concern members, leadership and the history. */
import {
  type AddMember,
  type CallOptions,
  type ChangeOptions,
  InvalidRequest,
  Requests,
  type Revision
} from "@distkv/core/internal/contract"
import { Effect, Schema } from "effect"
import {
  AddMemberJson,
  AddressJson,
  ClusterJson,
  CompactedJson,
  CompactJson,
  MemberChangedJson,
  RemovedJson,
  TransferJson,
  TransferredJson
} from "./contract/Wire.ts"
import type { Endpoints } from "./Endpoints.ts"
import { decodeBody, type Query, withQuery } from "./Replies.ts"

const json = { "content-type": "application/json" }

const memberTarget = (id: string, verb: string, query: Query): string =>
  withQuery(`/v1/cluster/members/${encodeURIComponent(id)}${verb}`, query)

const stand = Effect.fnUntraced(function*(
  endpoints: Endpoints,
  id: string,
  verb: "promote" | "demote",
  { force, timeout }: ChangeOptions
) {
  const reply = yield* endpoints.ask("write", timeout, (ms) => ({
    method: "POST",
    target: memberTarget(id, `/${verb}`, { force, timeout: `${ms}ms` })
  }))
  return yield* decodeBody("write", MemberChangedJson, reply)
})

export const clusterCalls = (endpoints: Endpoints) => ({
  cluster: Effect.fnUntraced(function*(options: CallOptions = {}) {
    const reply = yield* endpoints.ask("read", options.timeout, (ms) => ({
      method: "GET",
      target: withQuery("/v1/cluster", { timeout: `${ms}ms` })
    }))
    return yield* decodeBody("read", ClusterJson, reply)
  }),
  addMember: Effect.fnUntraced(function*(member: AddMember, options: CallOptions = {}) {
    const { id, address, publicKey, learner } = member
    const body = Schema.encodeSync(Schema.fromJsonString(AddMemberJson))(
      learner === undefined ? { id, address, publicKey } : { id, address, publicKey, learner }
    )
    const reply = yield* endpoints.ask("write", options.timeout, (ms) => ({
      method: "POST",
      target: withQuery("/v1/cluster/members", { timeout: `${ms}ms` }),
      headers: json,
      body
    }))
    return yield* decodeBody("write", MemberChangedJson, reply)
  }),
  removeMember: Effect.fnUntraced(function*(id: string, options: ChangeOptions = {}) {
    const reply = yield* endpoints.ask("write", options.timeout, (ms) => ({
      method: "DELETE",
      target: memberTarget(id, "", { force: options.force, timeout: `${ms}ms` })
    }))
    yield* decodeBody("write", RemovedJson, reply)
  }),
  promoteMember: (id: string, options: ChangeOptions = {}) => stand(endpoints, id, "promote", options),
  demoteMember: (id: string, options: ChangeOptions = {}) => stand(endpoints, id, "demote", options),
  updateAddress: Effect.fnUntraced(function*(id: string, address: string, options: CallOptions = {}) {
    const body = Schema.encodeSync(Schema.fromJsonString(AddressJson))({ address })
    const reply = yield* endpoints.ask("write", options.timeout, (ms) => ({
      method: "PATCH",
      target: memberTarget(id, "", { timeout: `${ms}ms` }),
      headers: json,
      body
    }))
    return yield* decodeBody("write", MemberChangedJson, reply)
  }),
  transfer: Effect.fnUntraced(function*(to?: string, options: CallOptions = {}) {
    const body = Schema.encodeSync(Schema.fromJsonString(TransferJson))(to === undefined ? {} : { to })
    const reply = yield* endpoints.ask("write", options.timeout, (ms) => ({
      method: "POST",
      target: withQuery("/v1/cluster/transfer", { timeout: `${ms}ms` }),
      headers: json,
      body
    }))
    return yield* decodeBody("write", TransferredJson, reply)
  }),
  compact: Effect.fnUntraced(function*(revision: number, options: CallOptions = {}) {
    const command = Requests.compactCommand(revision)
    if (command instanceof InvalidRequest) return yield* command
    const body = Schema.encodeSync(Schema.fromJsonString(CompactJson))({ revision: revision as Revision })
    // Repeating it is safe, but may answer that the history is gone already.
    const reply = yield* endpoints.ask("write", options.timeout, (ms) => ({
      method: "POST",
      target: withQuery("/v1/cluster/compact", { timeout: `${ms}ms` }),
      headers: json,
      body
    }))
    return yield* decodeBody("write", CompactedJson, reply)
  })
})
