/** The maximum number of entries in a page that `entries` reads. Larger ranges are copied. Tests make it smaller. */
import { Context } from "effect"

export const EntriesPage = Context.Reference<number>("@distkv/core/EntriesPage", { defaultValue: () => 1000 })
