/** The order in which keys expire. */
import type { Revision } from "../../domain/Position.ts"
import type { ExpiryPlace } from "../../ports/ExpiryIndex.ts"

export const firstPlace: ExpiryPlace = { until: 0, revision: 0 as Revision, position: 0 }

export const comparePlaces = (a: ExpiryPlace, b: ExpiryPlace): number =>
  a.until - b.until || a.revision - b.revision || a.position - b.position

/** The lowest place after this one. */
export const stepPast = ({ position, revision, until }: ExpiryPlace): ExpiryPlace => ({
  until,
  revision,
  position: position + 1
})
