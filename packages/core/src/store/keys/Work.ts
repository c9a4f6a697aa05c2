/**
 * The cost of applying, counted by operations and not by a clock, so that equal entries make equal turns in every run
 * of a seed. The unit is the time to copy and check a byte, about 1/500 microsecond. Only the time for which a
 * store says that it has waited for its disk is added.
 */

/** Decoding a command, and answering its caller. */
export const commandWork = 1024
/** Reading or changing a row; the bytes of a value that is read are added. */
export const rowWork = 512
/** Passing a key of the store without reading its row. */
export const keyWork = 64
/** Reading an expiring key from the index of the store. */
export const expiryWork = 2048
/** Parsing a byte of JSON for an index. */
export const parseWork = 4
/** Finding an event of the history. */
export const eventWork = 16 * 1024
/** Sorting a run of changes for scans. */
export const orderWork = 256 * 1024
/** Waiting a millisecond for a page that is not in the cache. */
export const waitWork = 256 * 1024

/** After this much work a node ends its turn, so that sockets and timers can run: a few milliseconds. */
export const turnWork = 2 * 1024 * 1024
