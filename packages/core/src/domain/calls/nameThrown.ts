import { Predicate } from "effect"

/** Says what a schema has thrown at a stored value. It leaves out the message, which may quote that value. */
export const nameThrown = (thrown: unknown): string =>
  `the schema has thrown${Predicate.hasProperty(thrown, "stack") && "name" in thrown ? ` ${String(thrown.name)}` : ""}`
