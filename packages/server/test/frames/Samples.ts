/** Requests for each call and stream, with the rights that they need. These are stated again, apart from the table. */
import type { FrameRequest, RequestName } from "@distkv/client/internal"
import { type AccessRole, Guard, type LeaseId, Op } from "@distkv/core"

/** Tokens with prefixes reach `in/`. The lease and the session are the caller's own. */
export interface Place {
  readonly area: "in" | "out"
  readonly lease: number
  readonly session: string
}

export interface Sample {
  readonly needs: AccessRole
  readonly request: FrameRequest
  /** It names keys: those of the area, or more than any single prefix. */
  readonly reach?: "area" | "wide" | undefined
  /** The error for a caller that has the rights. */
  readonly fails?: string | undefined
}

type Named<Name extends RequestName> = Extract<FrameRequest, { readonly name: Name }>

const sample = <Name extends RequestName>(
  needs: AccessRole,
  name: Name,
  args: Named<Name>["args"],
  { fails, options, reach }: Pick<Sample, "fails" | "reach"> & { readonly options?: Named<Name>["options"] } = {}
): Sample => ({ needs, request: { name, args, options } as FrameRequest, reach, fails })

type Range = { readonly prefix?: string; readonly from?: string; readonly to?: string }

/** A sample for each way to name a range. */
const ranges = (area: string, make: (range: Range) => Sample, all: object = { all: true }): ReadonlyArray<Sample> => [
  ...[{ prefix: `${area}/` }, { from: `${area}/`, to: `${area}0` }].map((range): Sample => ({
    ...make(range),
    reach: "area"
  })),
  ...[all, { prefix: "in" }, { from: "in/" }, { to: "in0" }, { from: "in/", to: "in00" }].map((range): Sample => ({
    ...make(range),
    reach: "wide"
  }))
]

const reach = "area"
const absent = { fails: "NotFound" }

export const makeSamples = ({ area, lease, session }: Place): Readonly<Record<RequestName, ReadonlyArray<Sample>>> => {
  const key = `${area}/k`
  const own = "in/other"
  return {
    get: [
      sample("read", "get", [key], { reach }),
      sample("read", "get", [key], { reach, options: { atRevision: 0 }, fails: "KeyNotFound" })
    ],
    set: [
      sample("write", "set", [key, "v"], { reach }),
      sample("write", "set", [key, "v"], { reach, options: { lease } })
    ],
    delete: [
      sample("write", "delete", [key], { reach }),
      sample("write", "delete", [key], { reach, options: { previous: true } })
    ],
    txn: [
      sample("read", "txn", [{ if: [Guard.value(key, "<", new Uint8Array(1))] }], { reach }),
      ...ranges(area, (range) => sample("read", "txn", [{ if: [Guard.empty(range)] }])),
      ...ranges(area, (range) => sample("read", "txn", [{ then: [Op.list(range)] }]), {}),
      ...ranges(area, (range) => sample("write", "txn", [{ then: [Op.deleteRange(range)] }])),
      ...["then", "else"].flatMap((branch) => [
        sample("read", "txn", [{ [branch]: [Op.get(own), Op.get(key)] }], { reach }),
        sample("write", "txn", [{ [branch]: [Op.set(key, "v")] }], { reach }),
        sample("write", "txn", [{ [branch]: [Op.delete(key)] }], { reach })
      ])
    ],
    getMany: [sample("read", "getMany", [[own, key]], { reach })],
    list: ranges(area, (options) => sample("read", "list", [], { options }), {}),
    setMany: [sample("write", "setMany", [[[own, "v"], [key, new Uint8Array(1)]]], { reach })],
    deleteRange: ranges(area, (options) => sample("write", "deleteRange", [], { options })),
    openSession: [sample("write", "openSession", [])],
    outcome: [sample("write", "outcome", [session, 1])],
    compact: [sample("write", "compact", [999_999], { fails: "InvalidRequest", reach: "wide" })],
    grantLease: [sample("write", "grantLease", [{ ttl: "1 hour" }])],
    keepAlive: [sample("write", "keepAlive", [[lease as LeaseId]])],
    revokeLease: [sample("write", "revokeLease", [1], { fails: "LeaseNotFound" })],
    getLease: [sample("read", "getLease", [1], { fails: "LeaseNotFound" })],
    listLeases: [sample("read", "listLeases", [])],
    status: [sample("read", "status", [])],
    metrics: [sample("read", "metrics", [])],
    join: [sample("admin", "join", ["127.0.0.1:1"], { fails: "InvalidRequest" })],
    addMember: [sample("admin", "addMember", [{ id: "b", address: "", publicKey: "" }], { fails: "InvalidRequest" })],
    removeMember: [sample("admin", "removeMember", ["nobody"], absent)],
    promoteMember: [sample("admin", "promoteMember", ["nobody"], absent)],
    demoteMember: [sample("admin", "demoteMember", ["nobody"], absent)],
    updateAddress: [sample("admin", "updateAddress", ["nobody", ""], { fails: "InvalidRequest" })],
    transferLeadership: [sample("admin", "transferLeadership", ["nobody"], absent)],
    watch: [
      sample("read", "watch", [{ key }], { reach }),
      ...ranges(area, (range) => sample("read", "watch", [range]))
    ],
    entries: ranges(area, (options) => sample("read", "entries", [], { options }), {}),
    snapshot: [sample("admin", "snapshot", [])]
  }
}
