/**
 * The lasting sockets, servers and threads of nodes and clients. After a stop signal, the Promise API unreferences them
 * all, so that the runtime tells it when the application has nothing left to do.
 */

/** Something that keeps the event loop alive while it is referenced. */
interface Handle {
  ref(): unknown
  unref(): unknown
  once(event: string, listener: () => void): unknown
}

const updates = new Set<() => void>()
let areReferenced = true

/** Tracks a referenced handle until its event `last`. Its owner may go on calling `ref` and `unref`. */
export const trackHandle = <Tracked extends Handle>(handle: Tracked, last: "close" | "exit" = "close"): Tracked => {
  const [ref, unref] = [handle.ref.bind(handle), handle.unref.bind(handle)]
  let isWanted = true
  const update = (): void => void (isWanted && areReferenced ? ref() : unref())
  const want = (wanted: boolean) => (): Tracked => {
    isWanted = wanted
    update()
    return handle
  }
  handle.ref = want(true)
  handle.unref = want(false)
  updates.add(update)
  handle.once(last, () => void updates.delete(update))
  // A socket that tries several addresses gets a new, referenced descriptor for each.
  handle.once("connect", update)
  if (!areReferenced) update()
  return handle
}

/** With false, no tracked handle keeps the process alive, including those that are opened later. */
export const referenceHandles = (referenced: boolean): void => {
  areReferenced = referenced
  for (const update of updates) update()
}
