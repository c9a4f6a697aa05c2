/** Tells the user what a command has chosen for them. */
import { Context, Effect } from "effect"
import { noteLine } from "./Output.ts"

/** With `--json`, the program collects the notices for its one object on standard error. */
export const NoticeReporter: Context.Reference<(message: string) => Effect.Effect<void>> = Context.Reference(
  "@distkv/server/NoticeReporter",
  { defaultValue: () => (message: string) => noteLine(`distkv: ${message}`) }
)

export const notice = (message: string): Effect.Effect<void> =>
  Effect.flatMap(NoticeReporter, (report) => report(message))
