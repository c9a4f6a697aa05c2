/** The limits of clients. Those of a single request are in `protocol/Limits.ts`. */
import { MiB } from "../protocol/Limits.ts"

/** The connections of one replica, and those among them that have not logged in. */
export const maxConnections = 10_000
export const maxConnectionsBeforeLogin = 1000
export const loginTimeoutMs = 10_000

/** A connection is not read while this many of its requests, or their bytes, are unanswered. */
export const pipelineRequests = 1024
export const pipelineBytes: number = MiB

/** With this much unread output, a client's requests wait, and a subscriber is disconnected. */
export const maxUnreadBytes: number = 32 * MiB
/** A client at that limit, or one that is being closed, is disconnected if it reads nothing for this long. */
export const stallTimeoutMs = 60_000

/** If the input and output of a replica's clients exceed this, the client with the most is disconnected. */
export const maxBufferedBytes: number = 384 * MiB

/** How long one commit, or one check of a login, waits for a quorum. */
export const quorumTimeoutMs = 5000
/** Requests get the error of a failure that waiting cannot mend after this time, unless `outageTimeout` is shorter. */
export const lastingFailureMs = 5000

/** The most unconfirmed replies that are stored for one connection, and for all. Beyond them, a crash closes it. */
export const maxStoredReplyBytes: number = MiB
export const maxAllStoredReplyBytes: number = 64 * MiB
/** A request is sent to only so many owners that fail, because it may be what makes them fail. */
export const maxLosses = 5
