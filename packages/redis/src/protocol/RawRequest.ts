/**
 * A request as a replica keeps it until it is answered. Its large arguments are buffers, which are freed then. As
 * strings, they would wait for a full garbage collection of the service's thread.
 */
import type { Bytes, Request } from "./Bytes.ts"
import { release } from "./LargeBuffers.ts"

export type RawRequest = ReadonlyArray<Bytes | Buffer>

export const isPlain = (raw: RawRequest): raw is Request => raw.every((word) => typeof word === "string")

export const toRequest = (raw: RawRequest): Request =>
  isPlain(raw) ? raw : raw.map((word) => typeof word === "string" ? word : word.toString("latin1"))

/** The request with empty strings for its large arguments. That is enough to tell its command and its options. */
export const outline = (raw: RawRequest): Request =>
  isPlain(raw) ? raw : raw.map((word) => typeof word === "string" ? word : "")

export const releaseRequest = (raw: RawRequest): void => {
  for (const word of raw) if (typeof word !== "string") release(word)
}
