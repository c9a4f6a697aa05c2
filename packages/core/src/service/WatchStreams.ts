/** `DistKv.watch` on a running node: a feed as a `Stream`. */
import { Effect, Option, Stream } from "effect"
import type { DirectCalls, WatchFeed } from "../DirectCalls.ts"
import type { WatchMessage } from "../DistKv.ts"
import { type Compacted, InvalidRequest, type ReadError } from "../DistKvError.ts"

type Next = Effect.Effect<readonly [WatchMessage, ...Array<WatchMessage>], Compacted | ReadError>

export const watchOver = (feedOf: DirectCalls["feed"]): DirectCalls["watch"] => (range, options, served) =>
  Stream.unwrap(Effect.gen(function*() {
    const feed = feedOf(range, options, served)
    if (feed instanceof InvalidRequest) return yield* feed
    yield* Effect.addFinalizer(() => Effect.sync(() => feed.close()))
    return Stream.concat(Stream.suspend(() => feed.begin()), Stream.fromPull(Effect.succeed(takeNext(feed))))
  }))

/** The next changes. They stay with the feed until they are taken, so an interruption loses none. */
const takeNext = (feed: WatchFeed): Next => {
  const news = Effect.callback<void>((resume) => {
    feed.ask(() => resume(Effect.void))
    return Effect.sync(() => feed.withdraw())
  })
  const taken = Effect.suspend((): Next => {
    const messages = feed.take()
    return "_tag" in messages ? Effect.fail(messages) : Effect.succeed(messages)
  })
  if (feed.progressMs === null) return Effect.andThen(news, taken)
  const next: Next = Effect.flatMap(Effect.timeoutOption(news, feed.progressMs), (noted): Next => {
    if (Option.isSome(noted)) return taken
    const progress = feed.progress()
    return progress === null ? next : Effect.succeed([progress])
  })
  return next
}
