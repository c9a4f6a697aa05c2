/** Requests for each method, and who may make them. They are written by hand, not taken from the node's table. */
import type { AccessRole } from "@distkv/core"
import type { Message } from "../Etcd.ts"

export interface Sample {
  readonly needs: AccessRole | "public"
  readonly request: Message
  /** It reaches beyond any prefix. */
  readonly isWide?: true
  /** The code for a caller with the rights. Default: 0. */
  readonly code?: number
}

export interface Place {
  /** `in` or `out`. It has the key `AREA/k`, and so the election `AREA`. */
  readonly area: string
  /** One of the caller's, if it may have any. */
  readonly lease: number
  readonly revision: number
}

const needing = (needs: Sample["needs"]) => (request: Message = {}, more: Partial<Sample> = {}): Sample => ({
  needs,
  request,
  ...more
})
const [open, read, write, admin] = [needing("public"), needing("read"), needing("write"), needing("admin")]

const unserved = [
  ...["Add", "Remove", "Update", "Promote"].map((name) => `Cluster.Member${name}`),
  ...["Add", "Get", "List", "Delete", "ChangePassword", "GrantRole", "RevokeRole"].map((name) => `Auth.User${name}`),
  ...["Add", "Get", "List", "Delete", "GrantPermission", "RevokePermission"].map((name) => `Auth.Role${name}`),
  "Auth.AuthEnable",
  "Auth.AuthDisable",
  "Maintenance.Snapshot",
  "Maintenance.Downgrade",
  "KV.RangeStream"
]

const wide = { isWide: true } as const
const everything = { key: "\0", range_end: "\0" }
/** One key more than the prefix `in/`. */
const beyond = { key: "in/", range_end: "in0\0" }

const makeTxns = (key: string, range: Message, revision: number): ReadonlyArray<Sample> => {
  const own = { request_range: { key: "in/k" } }
  const never = { key: "in/k", result: 2, version: 0 }
  return [
    read(),
    read({ compare: [{ key, target: 3, value: "v" }] }),
    read({ compare: [never, { ...range, result: 1, version: 0 }] }),
    read({ success: [{ request_range: { ...range, count_only: true } }] }),
    read({ success: [{ request_range: { key, revision, serializable: true } }] }),
    read({ success: [own], failure: [{ request_range: { key } }] }),
    read({ success: [own], failure: [{ request_txn: { compare: [{ key }] } }] }),
    read({ compare: [{ ...beyond, version: 0 }] }, wide),
    write({ success: [{ request_put: { key, prev_kv: true } }] }),
    write({ success: [own], failure: [{ request_txn: { failure: [{ request_delete_range: range }] } }] })
  ]
}

export const makeSamples = ({ area, lease, revision }: Place): Readonly<Record<string, ReadonlyArray<Sample>>> => {
  const key = `${area}/k`
  const range = { key: `${area}/`, range_end: `${area}0` }
  const name = `${area}/${revision}`
  const leader = { name: area, key, rev: 1 }
  return {
    "KV.Range": [
      read({ key }),
      read({ key, revision, serializable: true }),
      read(range),
      read({ ...range, count_only: true }),
      read({ ...range, limit: 1, sort_target: 4 }),
      read(everything, wide),
      read({ ...beyond, count_only: true }, wide)
    ],
    "KV.Put": [write({ key, prev_kv: true }), write({ key, lease }), write({ key, ignore_value: true })],
    "KV.DeleteRange": [write({ key }), write(range), write({ ...range, prev_kv: true }), write(beyond, wide)],
    "KV.Txn": makeTxns(key, range, revision),
    "KV.Compact": [write({ revision }, wide)],
    "Watch.Watch": [
      read({ create_request: { key } }),
      read({ create_request: { ...range, start_revision: revision, prev_kv: true } }),
      read({ create_request: everything }, wide),
      read({ create_request: beyond }, wide)
    ],
    "Lease.LeaseGrant": [write({ TTL: 3600 })],
    "Lease.LeaseRevoke": [write({ ID: 1 }, { code: 5 })],
    "Lease.LeaseKeepAlive": [write({ ID: lease })],
    "Lease.LeaseTimeToLive": [read({ ID: lease, keys: true })],
    "Lease.LeaseLeases": [read()],
    "Lock.Lock": [write({ name, lease })],
    "Lock.Unlock": [write({ key })],
    "Election.Campaign": [write({ name, lease })],
    "Election.Proclaim": [write({ leader }, { code: 2 })],
    "Election.Resign": [write({ leader })],
    "Election.Leader": [read({ name: area })],
    "Election.Observe": [read({ name: area })],
    "Auth.Authenticate": [open({ name: "admin", password: "wrong" }, { code: 3 })],
    "Auth.AuthStatus": [read()],
    "Cluster.MemberList": [read(), read({ linearizable: true })],
    "Maintenance.Status": [read()],
    "Maintenance.Alarm": [read(), admin({ action: 2, alarm: 1 })],
    "Maintenance.Defragment": [admin()],
    "Maintenance.Hash": [admin()],
    "Maintenance.HashKV": [admin()],
    "Maintenance.MoveLeader": [admin({ targetID: 1 }, { code: 9 })],
    "Health.Check": [open()],
    "Health.Watch": [open()],
    ...Object.fromEntries(unserved.map((one) => [one, [read({}, { code: 12 })]]))
  }
}
