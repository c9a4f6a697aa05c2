/** An API for short links, and its handlers, which keep the links in the store. */
import { DistKv, Guard, Op } from "distkv"
import { Effect, Schema } from "effect"
import { HttpApi, HttpApiBuilder, HttpApiEndpoint, HttpApiGroup } from "effect/http-api"
import { Scans } from "./Jobs.ts"

const Link = Schema.Struct({ url: Schema.String })

class LinkTaken extends Schema.TaggedError<LinkTaken>()("LinkTaken", {}, { httpApiStatus: 409 }) {}

class LinkNotFound extends Schema.TaggedError<LinkNotFound>()("LinkNotFound", {}, { httpApiStatus: 404 }) {}

const params = { name: Schema.String }

export const LinksApi = HttpApi.make("shop").add(
  HttpApiGroup.make("links").add(
    HttpApiEndpoint.put("create", "/links/:name", { params, payload: Link, success: Link, error: LinkTaken }),
    HttpApiEndpoint.get("find", "/links/:name", { params, success: Link, error: LinkNotFound })
  )
)

/** Other errors of the store become responses by themselves, such as 503 without a leader and 429 if overloaded. */
export const LinksHandlers = HttpApiBuilder.group(
  LinksApi,
  "links",
  Effect.fn(function*(handlers) {
    const kv = yield* DistKv
    const scans = yield* Scans
    return handlers.handleAll({
      // A link and its job are stored together, or not at all.
      create: ({ params: { name }, payload }) =>
        scans.ops(name).pipe(
          Effect.flatMap((scan) =>
            kv.txn({ if: [Guard.absent(`links/${name}`)], then: [Op.set(`links/${name}`, payload.url), ...scan] })
          ),
          Effect.orDie,
          Effect.flatMap(({ succeeded }) => succeeded ? Effect.succeed(payload) : Effect.fail(new LinkTaken()))
        ),
      find: ({ params: { name } }) =>
        kv.get(`links/${name}`).pipe(
          Effect.map(({ value }) => ({ url: new TextDecoder().decode(value) })),
          Effect.catchTags({ KeyNotFound: () => new LinkNotFound() }, Effect.die)
        )
    })
  })
)
