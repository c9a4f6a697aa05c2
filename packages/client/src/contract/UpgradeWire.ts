/** The JSON of upgrades. */
import { Schema } from "effect"

/** The response to finishing an upgrade: none is pending. */
export const UpgradedJson = Schema.Struct({ upgrade: Schema.Null })
