/** The laws of the service hold through its twin. */
import { distKvLaws } from "@distkv/core/testing"
import { Effect } from "effect"
import { it } from "vitest"
import { open } from "../src/index.ts"
import { reverse } from "./Reversed.ts"

it.concurrent.for(distKvLaws)("$name", async ({ check }, { expect }) => {
  await using kv = await open({ memory: true, logLevel: "none" })
  await expect(Effect.runPromise(Effect.asVoid(check(reverse(kv))))).resolves.toBeUndefined()
})
