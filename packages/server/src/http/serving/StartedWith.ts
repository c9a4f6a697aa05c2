/** How the node was configured, so that the dashboard's advice uses the same terms. */
import { Context } from "effect"

/** The flags of `distkv start`, or the options of `open` and `ServerLayer`. */
export type StartedWith = "flags" | "options"

export const StartedWith = Context.Reference<StartedWith>("@distkv/server/StartedWith", {
  defaultValue: () => "options"
})
