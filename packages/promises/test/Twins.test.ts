/** The compiler checks that no call, option, field or error of the service is missing here. */
import type { ClientOptions } from "@distkv/client"
import type * as Core from "@distkv/core"
import type * as Jobs from "@distkv/jobs"
import type { HttpLimits, ServerOptions } from "@distkv/server"
import type { SshTunnels } from "@distkv/transport-ssh"
import type { Effect, Stream } from "effect"
import { expectTypeOf, it } from "vitest"
import type * as Plain from "../src/index.ts"

type Service = Core.DistKv["Service"]
type Keys<T> = T extends unknown ? keyof T : never
type Field<T, Name> = T extends unknown ? Name extends keyof T ? NonNullable<T[Name]> : never : never
type Leaf = string | number | boolean | Uint8Array | Error | ReadonlyMap<unknown, unknown>

/** The paths of all fields of `Theirs` that `Ours` lacks, at any depth. */
type Lacks<Theirs, Ours, Path extends string = ""> = [Theirs] extends [Leaf] ? never
  : [Theirs] extends [ReadonlyArray<infer Element>] ?
    Lacks<NonNullable<Element>, NonNullable<Field<Ours, number>>, Path>
  : {
    [Name in Exclude<Keys<Theirs>, "_tag"> & string]: Name extends Keys<Ours>
      ? Lacks<Field<Theirs, Name>, Field<Ours, Name>, `${Path}${Name}.`>
      : `${Path}${Name}`
  }[Exclude<Keys<Theirs>, "_tag"> & string]

type Missing<Theirs, Ours> = Exclude<keyof Theirs, keyof Ours>

/** The last argument of a call, if it has options. */
type Options<Call> = Call extends (...args: infer Args) => unknown
  ? Required<Args> extends [...Array<unknown>, infer Last] ? NonNullable<Last> : never
  : never

type Result<Call> = NonNullable<
  Call extends (...args: never) => infer Returned ? Result<Returned>
    : Call extends Effect.Effect<infer A, unknown, unknown> ? A
    : Call extends Stream.Stream<infer A, unknown> ? A
    : Call extends Promise<infer A> ? A
    : Call extends AsyncIterable<infer A> ? A
    : never
>

type MissingOptions<Theirs, Ours, Names extends keyof Theirs & keyof Ours> = {
  [Name in Names]: `${Name & string}.${Missing<Options<Theirs[Name]>, Options<Ours[Name]>> & string}`
}[Names]

type MissingFields<Theirs, Ours, Names extends keyof Theirs & keyof Ours> = {
  [Name in Names]: Lacks<Result<Theirs[Name]>, Result<Ours[Name]>, `${Name & string}.`>
}[Names]

/** The calls whose results are data, not handles. */
type DataCalls =
  | "get"
  | "getMany"
  | "set"
  | "setMany"
  | "delete"
  | "deleteRange"
  | "list"
  | "entries"
  | "watch"
  | "outcome"
type Values = Core.Collection<number>
type PlainValues = Plain.Collection<number>

it("every call has its twin", () => {
  expectTypeOf<
    [
      Missing<Service, Plain.DistKv>,
      Missing<Service["members"], Plain.Members>,
      Missing<Core.Leases, Plain.Leases>,
      Missing<Core.HeldLease, Plain.HeldLease>,
      Missing<Core.Lock, Plain.Lock>,
      Missing<Core.Election, Plain.Election>,
      Missing<Core.Leadership, Plain.Leadership>,
      Missing<Core.LiveValue<number>, Plain.LiveValue<number>>,
      Missing<Core.LiveMap<number>, Plain.LiveMap<number>>,
      Missing<Values, PlainValues>,
      Missing<Jobs.JobQueue<number>, Plain.Queue<number>>,
      Missing<Jobs.Job<number>, Plain.Job<number>>,
      Missing<Values["op"], PlainValues["op"]>,
      Missing<typeof Core.Guard, typeof Plain.Guard>,
      Missing<typeof Core.Op, typeof Plain.Op>
    ][number]
  >().toBeNever()
})

it("every option has its twin", () => {
  type Others =
    | "modify"
    | "txn"
    | "lease"
    | "lock"
    | "tryLock"
    | "withLock"
    | "election"
    | "whileLeader"
    | "live"
    | "join"
  expectTypeOf<
    [
      MissingOptions<Service, Plain.DistKv, DataCalls | Others>,
      MissingOptions<Core.Leases, Plain.Leases, keyof Core.Leases>,
      MissingOptions<Service["members"], Plain.Members, "add" | "remove" | "promote" | "demote" | "updateAddress">,
      MissingOptions<Values, PlainValues, "get" | "set" | "update" | "delete" | "list" | "entries" | "watch" | "live">,
      MissingOptions<typeof Core.Op, typeof Plain.Op, keyof typeof Core.Op>,
      Missing<Jobs.QueueOptions, Plain.QueueOptions>,
      MissingOptions<Jobs.JobQueue<number>, Plain.Queue<number>, "add" | "ops" | "work" | "failed">,
      Missing<Jobs.ListJobsOptions, Plain.ListJobsOptions>,
      Missing<Jobs.CancelJobOptions, Plain.CancelJobOptions>,
      Missing<Core.Txn, Plain.Txn>,
      Missing<Core.WatchRange, Plain.WatchRange>,
      Missing<ClientOptions, Plain.ConnectOptions>,
      Missing<SshTunnels.Options, Plain.SshOptions>,
      Missing<ServerOptions, Plain.NodeOptions>,
      Missing<HttpLimits, Field<Plain.NodeOptions, "httpLimits">>,
      Missing<Core.Limits, Field<Plain.NodeSettings, "limits">>,
      Missing<Omit<Core.SettingsInput, "start">, Plain.NodeOptions & Plain.NodeSettings>
    ][number]
  >().toBeNever()
})

it("every field of a result has its twin", () => {
  expectTypeOf<
    [
      MissingFields<Service, Plain.DistKv, DataCalls | "status" | "metrics" | "join" | "transferLeadership">,
      MissingFields<Core.Leases, Plain.Leases, keyof Core.Leases>,
      MissingFields<Values, PlainValues, "list" | "entries" | "watch">,
      Lacks<Jobs.JobPage, Plain.JobPage>,
      Lacks<Core.ElectedLeader, Plain.ElectedLeader>,
      Missing<Core.LiveValueState<number>, Plain.LiveValueState<number>>
    ][number]
  >().toBeNever()
  expectTypeOf<Lacks<Core.Status, Omit<Plain.Status, "term">>>().toEqualTypeOf<"term">()
})

it("every error has its code and its fields", () => {
  type Errors = Core.ServiceError | Core.DecodeFailed
  /** The twin reports `denied` as the code, `detail` as the message, and `retryAfter` in milliseconds. */
  type Others = keyof Core.NoLeader | "denied" | "detail" | "retryAfter" | "consistency"
  type Lacking<E> = E extends Errors
    ? `${E["_tag"]}.${Exclude<keyof E, Others | keyof (Plain.DistKvError & { readonly code: E["_tag"] })> & string}`
    : never
  expectTypeOf<Errors["_tag"] | "Aborted">().toEqualTypeOf<Plain.DistKvError["code"]>()
  expectTypeOf<Lacking<Errors>>().toBeNever()
})
