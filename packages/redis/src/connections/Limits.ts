/** The limits of clients. Those of a single request are in `protocol/Limits.ts`. */
import { formatSize, MiB } from "../protocol/Limits.ts"

/** The connections of one replica, and those among them that have not logged in. */
export const maxConnections = 10_000
export const maxConnectionsBeforeLogin = 1000
export const loginTimeoutMs = 10_000

/** A connection is not read while this many of its requests, or their bytes, are unanswered. */
export const pipelineRequests = 1024
export const pipelineBytes: number = MiB
/** A connection may have this much input even if the memory for all is short. */
export const littleInputBytes: number = 16 * 1024

/** With this much unread output, a client's requests wait, and a subscriber is disconnected. */
export const maxUnreadBytes: number = 32 * MiB
/** That limit on a replica with so much memory for all its clients. */
export const unreadLimitOf = (clientBytes: number): number => Math.min(Math.floor(clientBytes / 4), maxUnreadBytes)
/** A client whose requests wait, or that is being closed, is disconnected if it reads nothing for this long. */
export const stallTimeoutMs = 60_000

/** The owner is told of read output in steps of this size. */
export const readStepBytes: number = 16 * 1024
/** Output is confirmed with the next packet. So many bytes of it are worth a packet of their own. */
export const confirmBytes: number = 256 * 1024
/** The subscribers of a replica share the buffer of a message from this size on. */
export const sharedMessageBytes = 1024

/** How long one commit, or one check of a login, waits for a quorum. */
export const quorumTimeoutMs = 5000
/** Requests get the error of a failure that waiting cannot mend after this time, unless `outageTimeout` is shorter. */
export const lastingFailureMs = 5000

/** The most unconfirmed replies that are stored for one connection. Beyond them, a crash closes it. */
export const maxStoredReplyBytes: number = MiB
/** A request is sent to only so many owners that fail, because it may be what makes them fail. */
export const maxLosses = 5

export const describeUnread = (clientBytes: number): string =>
  `it reads too slowly: the output that waits may have ${formatSize(unreadLimitOf(clientBytes))} for one client, and ` +
  `${formatSize(clientBytes)} for all`

export const describeStall = (readAheadBytes: number): string =>
  `it has read nothing for ${stallTimeoutMs / 1000} s. If it sends a whole pipeline before it reads, at most ` +
  `${formatSize(readAheadBytes)} of such requests can wait`

export const describeCrowding = (clientBytes: number): string =>
  `all clients together have more than ${formatSize(clientBytes)} of input and output waiting, and it has the most`
