/** Tells whether this thread runs only distkv. On a service's thread, no garbage collection may be forced. */

let isOwn = false

/** The entry points of the program and of a node's thread call this. */
export const claimThread = (): void => void (isOwn = true)

export const isOwnThread = (): boolean => isOwn
