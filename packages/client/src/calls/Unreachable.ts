/** The client's own error. */
import { Schema } from "effect"

/** No endpoint could be reached, or none replied as a distkv node. The call had no effect. */
export class Unreachable extends Schema.TaggedError<Unreachable>()("Unreachable", { message: Schema.String }) {
  readonly applied = "no"
}
