/**
 * The workers of one queue, or the schedules of one name, in this process. A hot reload declares them again, often on a
 * new handle and with a new copy of this module.
 *
 * One that is replaced from its own handle is closed. One that is replaced from another handle works again when its
 * successors are closed, since closing one handle must not end the schedules of another.
 */
import type { WorkerGroup } from "./WorkerGroup.ts"

/** Copies of this module share these, also across releases. */
export interface Namesake {
  readonly handle: object
  /** True if it replaces all earlier ones. */
  readonly replaces: boolean
  /** Stops it without disturbing its running jobs, or lets it work again. It may be told the same twice. */
  readonly setReplaced: (isReplaced: boolean) => void
  /** Like `setReplaced(true)`, but for good. */
  readonly dismiss: () => void
}

/** Each set is in the order of the declarations. */
type Registry = Map<string, Set<Namesake>>

const shared: unique symbol = Symbol.for("distkv workers")
const ownRegistries = new WeakMap<WorkerGroup, Registry>()

const findRegistry = (group: WorkerGroup): Registry => {
  if (group.storeName !== undefined) return (process as { [shared]?: Registry })[shared] ??= new Map()
  if (!ownRegistries.has(group)) ownRegistries.set(group, new Map())
  return ownRegistries.get(group)!
}

const markReplaced = (namesakes: ReadonlyArray<Namesake>): void => {
  const first = namesakes.findLastIndex(({ replaces }) => replaces)
  namesakes.forEach((namesake, index) => namesake.setReplaced(index < first))
}

export interface Registration {
  /** True if there were earlier namesakes. */
  readonly hasOthers: boolean
  readonly remove: () => void
}

export const addNamesake = (group: WorkerGroup, name: ReadonlyArray<string>, added: Namesake): Registration => {
  const registry = findRegistry(group)
  const key = JSON.stringify([group.storeName?.id, ...name])
  const namesakes = registry.get(key) ?? new Set()
  const earlier = [...namesakes]
  registry.set(key, namesakes.add(added))
  for (const other of added.replaces ? earlier : []) {
    if (other.handle === added.handle) other.dismiss()
    else other.setReplaced(true)
  }
  const remove = (): void => {
    if (!namesakes.delete(added)) return
    if (namesakes.size === 0) registry.delete(key)
    if (added.replaces) markReplaced([...namesakes])
  }
  return { hasOthers: earlier.length > 0, remove }
}
