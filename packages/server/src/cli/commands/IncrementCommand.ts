/** `increment`: adds to a counter. */
import { Counter } from "@distkv/core"
import { SettingText } from "@distkv/core/internal"
import { Effect } from "effect"
import { Argument, Command } from "effect/cli"
import { clientOptions } from "../Connection.ts"
import { endpoints, Json, orUndefined, timeout, valued } from "../Flags.ts"
import { printJson, printLine } from "../Output.ts"

const signed: SettingText.Notation<number> = {
  ...SettingText.whole,
  expected: "a whole number, like 5 or -1",
  parse: (text) => /^-?\d+$/.test(text) && Number.isSafeInteger(Number(text)) ? Number(text) : undefined
}

export const incrementCommand = Command.make("increment", {
  endpoints,
  timeout,
  by: orUndefined(valued("by", signed, "The amount, which may be negative or 0 (default: 1)")),
  window: orUndefined(
    valued("window", SettingText.duration, "End the counter this long after its first increment")
  ),
  key: Argument.String("key").pipe(Argument.withDescription("The key of the counter"))
}, (flags) =>
  Effect.gen(function*() {
    const { RemoteDistKv } = yield* Effect.promise(() => import("@distkv/client"))
    const store = RemoteDistKv.layer(yield* clientOptions(flags.endpoints))
    const call = Counter.increment(flags.key, { by: flags.by, window: flags.window, timeout: flags.timeout })
    const result = yield* Effect.provide(call, store)
    yield* (yield* Json) ? printJson({ ...result, revision: String(result.revision) }) : printLine(String(result.value))
  })).pipe(Command.withDescription("Add to a counter atomically, and print its new value"))
