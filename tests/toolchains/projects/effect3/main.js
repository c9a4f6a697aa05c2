import * as distkv from "@distkv/promises"
import { Effect } from "effect"
import { exercise } from "./exercise.mjs"

const program = Effect.promise(() => exercise(distkv, "data")).pipe(Effect.either, Effect.flatten)
console.log(await Effect.runPromise(program))
