/** The error for a stored value that does not fit its collection. */
import { Schema } from "effect"
import type { Applied } from "../DistKvError.ts"
import { Revision } from "../domain/Position.ts"

/** The value that was stored at `revision` does not decode. `key` is relative to the collection's `prefix`. */
export class DecodeFailed extends Schema.TaggedError<DecodeFailed>()("DecodeFailed", {
  prefix: Schema.String,
  key: Schema.String,
  revision: Revision,
  reason: Schema.String
}) {
  readonly applied: Applied = null
  override get message() {
    return `the value of ${JSON.stringify(this.prefix + this.key)} does not decode: ${this.reason}`
  }
}
