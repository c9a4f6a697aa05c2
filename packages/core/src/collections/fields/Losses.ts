/** Warns of the stored fields that the writes to a collection have lost: once for each store, prefix and field. */
import { Effect } from "effect"
import { identifyStore } from "../../requests/StoreIdentity.ts"
import { type Path, toPattern } from "./StoredJson.ts"

const notKnown = "which its schema does not know"

/** What a write has done to these fields, for each cause of a loss. */
const texts = {
  withoutOption: (fields: string): string => `dropped ${fields}, ${notKnown}`,
  unmatched: (fields: string): string =>
    `dropped ${fields}, ${notKnown}. keepUnknownFields cannot keep those of a changed element, or of an object ` +
    "that may have moved. Let the schema pass unknown fields on, as z.looseObject does",
  untried: (fields: string): string =>
    `dropped ${fields}, which its schema may not know. The value has too many fields to try each. Split it into ` +
    "several keys, or let the schema pass unknown fields on",
  conflicting: (fields: string): string =>
    `dropped ${fields}, which keepUnknownFields cannot keep, because the new value would then read differently`,
  omitted: (fields: string): string =>
    `dropped ${fields}, ${notKnown} but has passed on to your function. Spread the old object into the new one, or ` +
    'use keepUnknownFields with a schema that strips such fields, as "+": "delete" does in ArkType',
  fallback: (fields: string): string =>
    `replaced ${fields} with its schema's fallback, such as that of catch. Let the schema pass new values on instead`,
  rounded: (fields: string): string =>
    `rounded ${fields} to the digits that a JavaScript number can hold. Store such a number as a string`
}

export type LossCause = keyof typeof texts

const optionRemedy = ". Give the collection keepUnknownFields: true to keep such fields, or false to drop them " +
  "without this warning"

/** A program may make a collection for each of its users, and a record may have any names. */
const maxPrefixes = 100
const maxFields = 100

const warnedByStore = new WeakMap<object, Map<string, Map<string, LossCause>>>()

export class Losses {
  private readonly prefix: string
  /** For each prefix, the patterns that a warning has named. */
  private readonly warned: Map<string, Map<string, LossCause>>
  private readonly pending = new Map<string, { readonly cause: LossCause; readonly path: Path }>()

  constructor(kv: object, prefix: string) {
    const store = identifyStore(kv)
    this.prefix = prefix
    this.warned = warnedByStore.get(store) ?? new Map()
    warnedByStore.set(store, this.warned)
  }

  get hasRoom(): boolean {
    const own = this.warned.get(this.prefix)
    return (own !== undefined || this.warned.size < maxPrefixes) && (own?.size ?? 0) + this.pending.size < maxFields
  }

  /** True if a loss of this field would cause a warning. */
  isNew(path: Path): boolean {
    const pattern = toPattern(path)
    return this.hasRoom && !this.pending.has(pattern) && this.warned.get(this.prefix)?.has(pattern) !== true
  }

  note(cause: LossCause, path: Path): void {
    if (this.isNew(path)) this.pending.set(toPattern(path), { cause, path })
  }

  /** Call it after a write. `note` cannot log, because it runs within the synchronous function of `modify`. */
  warn(): Effect.Effect<void> {
    if (this.pending.size === 0) return Effect.void
    const own = this.warned.get(this.prefix) ?? new Map<string, LossCause>()
    const hasNamedOption = [...own.values()].includes("withoutOption")
    const fresh = [...this.pending].filter(([pattern]) => !own.has(pattern))
    for (const [pattern, { cause }] of fresh) own.set(pattern, cause)
    this.warned.set(this.prefix, own)
    this.pending.clear()
    return Effect.forEach(Map.groupBy(fresh, ([, { cause }]) => cause), ([cause, lost]) => {
      const names = lost.map(([, { path }]) => JSON.stringify(path.join("."))).join(", ")
      const fields = names === '""' ? "the stored value" : `the stored field${lost.length > 1 ? "s" : ""} ${names}`
      return Effect.logWarning(
        `a write to the collection ${JSON.stringify(this.prefix)} has ${texts[cause](fields)}` +
          (cause === "withoutOption" && !hasNamedOption ? optionRemedy : "")
      )
    }, { discard: true })
  }
}
