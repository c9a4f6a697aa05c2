/** Adds the refusals of a server to the metrics of its node. */
import type { Backend } from "@distkv/core/internal"

/** Call it for each error that is sent. The node has counted its own refusals, and never makes one for a quota. */
export const countQuotaRefusal = (backend: Pick<Backend, "countRefusal">, error: object): void => {
  if ("reason" in error && error.reason === "quota") backend.countRefusal("quota")
}
