/** The leases that the caller may see, and who granted them. */
import { call } from "../api/Http.ts"
import type { LeaseOwners } from "../model/Wire.ts"
import { Store } from "../state/Store.ts"

type Owners = ReadonlyMap<string, string | null>

/** By lease id, as last loaded. */
export const owners: Store<Owners> = new Store<Owners>(new Map())

export const loadOwners = async (signal: AbortSignal): Promise<LeaseOwners> => {
  const loaded = await call<LeaseOwners>("dashboard/leases", {}, { signal })
  owners.set(new Map(loaded))
  return loaded
}
