/** The laws of the service on a node in memory. Nodes on disk and clients over HTTP keep the same ones. */
import { distKvLaws } from "@distkv/simulator"
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { DistKv, DistKvLayer } from "../../src/index.ts"

for (const { check, name } of distKvLaws) {
  it.live(name, () => DistKv.use(check).pipe(Effect.provide(DistKvLayer.memory)))
}
