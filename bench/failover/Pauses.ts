/** The results of the section `failover`. */
import type { Found } from "../report/Figures.ts"
import { median } from "../report/Summary.ts"
import type { Writer } from "./Writers.ts"

export const failures = ["killed", "frozen"] as const

export interface Row {
  readonly failure: (typeof failures)[number]
  readonly voters: number
  readonly contender: Writer["name"]
  /** The commit or version of the servers, if they are not this checkout's. */
  readonly release?: string | undefined
}

export interface Pause extends Row {
  readonly ms: number
  /** The writes that failed during it. */
  readonly errors: number
}

export const selectPauses = (all: ReadonlyArray<Pause>, row: Row): ReadonlyArray<Pause> =>
  all.filter((one) => (["contender", "failure", "voters", "release"] as const).every((key) => one[key] === row[key]))

/** The median pause of a row, divided by that of etcd. */
export const findPauseRatio = (row: Row) => (raw: unknown): Found | undefined => {
  const all = (raw ?? []) as ReadonlyArray<Pause>
  const [own, peer] = [selectPauses(all, row), selectPauses(all, { ...row, contender: "etcd", release: undefined })]
  if (own.length === 0 || peer.length === 0) return undefined
  const value = median(own.map(({ ms }) => ms)) / median(peer.map(({ ms }) => ms))
  return { value, rounds: own.length, errors: own.reduce((sum, { errors }) => sum + errors, 0) }
}
