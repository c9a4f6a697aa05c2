import { Discovery } from "distkv"
import { Effect, Layer } from "effect"

/** `list` gives the `HOST:PORT` of every replica, ready or not. */
export const discoverWith = (list: (peer: string) => Promise<ReadonlyArray<string>>) =>
  Layer.succeed(Discovery, { resolve: (peer) => Effect.tryPromise(() => list(peer)) })
