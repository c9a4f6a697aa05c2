/** The error that ends a job's retries. */
import { Predicate } from "effect"

/** The class of the Promise API has the same mark, and so have other copies of this module. */
const brand = Symbol.for("distkv.Permanent")

/** A handler fails with it if no further attempt can succeed. The job then counts as failed at once. */
export class Permanent extends Error {
  readonly _tag = "Permanent"
  override readonly name = "Permanent"

  get [brand](): true {
    return true
  }
}

export const isPermanent = (error: unknown): boolean => Predicate.hasProperty(error, brand)
