/**
 * Decides which of a peer's SSH messages ssh2 may read after the first key exchange.
 *
 * ssh2 reads every message, even of unauthenticated peers. Some messages cost it seconds or hundreds of megabytes, or
 * cause an error that cannot be caught. So a message that a node never needs closes the connection unread. ssh2 has no
 * public interface for that; if its internals differ from the pinned version, no connection is made.
 */

/** Message types (RFC 4250, section 4.1.2). */
export const kexInit = 20
const userauthInfoRequest = 60
const userauthInfoResponse = 61
const globalRequest = 80
const channelExtendedData = 95

/**
 * Message types allowed before authentication: disconnect, ignore, unimplemented, debug, service request, extension
 * info, and authentication request. The first key exchange is complete by then, and another one would cost
 * milliseconds.
 */
const typesBeforeLogin: ReadonlySet<number> = new Set([1, 2, 3, 4, 5, 7, 50])

/**
 * Maximum number of messages before authentication: more than authentication can need, but too few to keep a node busy
 * with many such peers.
 */
const maxMessagesBeforeLogin = 64

/** Returns the filter for one unauthenticated connection, to be called once per message. */
export const filterBeforeLogin = (): (type: number) => boolean => {
  let count = 0
  return (type) => ++count <= maxMessagesBeforeLogin && typesBeforeLogin.has(type)
}

/**
 * Only hosts send this request. ssh2's server would read it too, and allocate memory for the announced number of
 * questions.
 */
export const isAllowedFromClient = (type: number): boolean => type !== userauthInfoRequest

/**
 * A host announces its keys with this request. Nodes do not need them, and parsing a key can take time proportional to
 * the square of its length.
 */
const hostKeys = Buffer.from("hostkeys-00@openssh.com")

const isUseless = (type: number, payload: Buffer): boolean =>
  // ssh2 trusts its count and allocates memory for that many answers.
  type === userauthInfoResponse ||
  // After the end of a channel, it causes an error that cannot be caught.
  type === channelExtendedData ||
  (type === globalRequest && hostKeys.equals(payload.subarray(5, 5 + hostKeys.length)))

/** Filters the messages of an ssh2 client, or of the server's side of a connection. Call it before the key exchange. */
export const filterMessages = (connection: object, isAllowed: (type: number) => boolean): void => {
  const protocol: unknown = Reflect.get(connection, "_protocol")
  const read: unknown = typeof protocol === "object" && protocol !== null ? Reflect.get(protocol, "_onPayload") : null
  if (typeof protocol !== "object" || protocol === null || typeof read !== "function") {
    throw new Error("distkv does not support this version of ssh2")
  }
  const filtered = (payload: Buffer): unknown => {
    const type = payload[0] ?? 0
    // ssh2 turns this into an error event.
    if (!isAllowed(type) || isUseless(type, payload)) throw new Error(`it sent an SSH message of type ${type}`)
    return read(payload)
  }
  Reflect.set(protocol, "_onPayload", filtered)
}
