/** The request that finishes an upgrade. It is not a call of `DistKvClient`, because that type is released. */
import type { CallOptions, ServiceError } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import type { Unreachable } from "../calls/Unreachable.ts"
import { UpgradedJson } from "../contract/UpgradeWire.ts"
import { type Asker, decodeJson, type Operation, perform, timed } from "./Operation.ts"

const finish: Operation<typeof UpgradedJson.Type> = {
  kind: "keyed",
  call: timed({ method: "POST", target: "/v1/cluster/upgrade/finish" }),
  decode: decodeJson(UpgradedJson)
}

const askers = new WeakMap<object, Asker>()

/** Lets `finishUpgrade` reach the nodes of this client. */
export const withAsker = <Client extends object>(client: Client, asker: Asker): Client => {
  askers.set(client, asker)
  return client
}

/** `client` comes from `DistKvClient.make`. Fails with `NotFound` if the node runs 0.5.0 or an older version. */
export const finishUpgrade = (client: object, options: CallOptions): Effect.Effect<void, ServiceError | Unreachable> =>
  Effect.asVoid(perform(askers.get(client)!, () => finish, options.timeout))
