/**
 * The frames in which a client and a node talk over one channel. Numbers are little-endian.
 *
 *     message = frame+
 *     frame   = size u32, kind u8, id u32, body of `size` bytes
 *     text    = size u16, UTF-8
 *
 * The client chooses the id of a call or stream. Frames about the connection have the id 0.
 *
 *     kind      from    body
 *     Hello     client  version u8, then in version 1: token text (empty for none)
 *     Report    node    role u8, cluster id text (empty for none); answers Hello and Ping, and announces changes
 *     Goodbye   node    reason u8, problem document (empty unless Refused); no unanswered call had any effect
 *     Ping      client  -
 *     Ack       both    u32: this many more bytes of messages are processed
 *     Begin     both    the first bytes of a large frame, from its head on
 *     Piece     both    the next bytes of the large frame with this id
 *     Call      client  see CallFrames.ts
 *     Cancel    client  -
 *     Credit    client  u32: the stream may send this many more bytes of Items
 *     Result, Found, Written, Absent, Differs, Failure    node: the end of a call; see AnswerFrames.ts
 *     Opened    node    revision f64, cluster id text; the stream is accepted
 *     Items     node    an array (Values.ts) of the next elements of a stream, which ends with Result or Failure
 *     Reached   node    revision f64, first id u32, last id u32, id u32*: the watches with ids from the first to the
 *                       last have delivered everything up to the revision, except those that are listed
 *
 * The client sends nothing after Hello until it has a Report. Hello's first byte and Goodbye are the same in all
 * versions. Any other change, also of the tables of names, needs a new version.
 */
import type { NodeRole } from "../calls/Link.ts"

export const framesPath = "/v1/frames"
export const framesVersion = 1

export const FrameKind = {
  Hello: 1,
  Report: 2,
  Goodbye: 3,
  Ping: 4,
  Ack: 5,
  Begin: 6,
  Piece: 7,
  Call: 8,
  Cancel: 9,
  Credit: 10,
  Result: 11,
  Found: 12,
  Written: 13,
  Absent: 14,
  Differs: 15,
  Failure: 16,
  Opened: 17,
  Items: 18,
  Reached: 19
} as const

export const GoodbyeReason = { Refused: 0, Version: 1, Idle: 2 } as const

export const nodeRoles: ReadonlyArray<NodeRole> = ["leaderless", "follower", "leader"]

const KiB = 1024

export const frameHeadBytes = 9
/** A larger frame goes in pieces. A message is sent once it has this size, and so is an Ack for as many bytes. */
export const pieceBytes: number = 32 * KiB
export const maxMessageBytes: number = 2 * pieceBytes
/** The memory of a waiting message beside its bytes, roughly. */
export const messageWeight = 512
/** The most large frames that are under way in one direction. */
export const maxLargeFrames = 4

/** Pieces and Items wait while this many of their bytes have no Ack, so that little is queued in front of a call. */
export const bulkWindowBytes: number = 512 * KiB
/** A client's calls wait while this many of their bytes have no Ack. */
export const callWindowBytes: number = 1024 * KiB

/** A stream may send Items while it has credit. It begins with this much. */
export const firstCredit = { watch: 128 * KiB, entries: 1024 * KiB, snapshot: 1024 * KiB } as const

/** The bytes break the layout, or a limit. */
export class MalformedFrame extends Error {}

/** Copies bytes into a buffer of their own. Unlike `slice`, the constructor does not fill that with zeros first. */
export const copyBytes = (bytes: Uint8Array, from: number, to: number): Uint8Array =>
  to - from <= KiB ? bytes.slice(from, to) : new Uint8Array(bytes.subarray(from, to))
