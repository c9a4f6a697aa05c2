/** The laws of the service hold through its twin. */
import { distKvLaws } from "@distkv/simulator"
import { Effect } from "effect"
import { it } from "vitest"
import { open } from "../src/index.ts"
import { reverse } from "./Reversed.ts"

/** The twin takes the holder as an option of `open`, not from the context of a call: see `Bodies.slow.test.ts`. */
const laws = distKvLaws.filter(({ name }) => !name.startsWith("a lock names its holder"))

it.for(laws)("$name", async ({ check }, { expect }) => {
  await using kv = await open({ memory: true, logLevel: "none" })
  await expect(Effect.runPromise(Effect.asVoid(check(reverse(kv))))).resolves.toBeUndefined()
})
