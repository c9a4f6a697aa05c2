/** Effect's `MessageStorage`: the requests and replies of entities and workflows. */
import type { DistKv, InvalidRequest } from "@distkv/core"
import { Layer } from "effect"
import type { MessageStorage } from "effect/cluster/MessageStorage"
import * as Snowflake from "effect/cluster/Snowflake"
import { makeMessages } from "./cluster/Messages.ts"
import type { PrefixOption } from "./internal/Keys.ts"

/**
 * For a cluster whose shard locks are stored elsewhere. Otherwise use `DistKvCluster.layer`, which also refuses the
 * replies of a runner that has lost its shard. The default prefix is `cluster/`.
 */
export const layer = (options: PrefixOption = {}): Layer.Layer<MessageStorage, InvalidRequest, DistKv> =>
  Layer.provide(Layer.effectContext(makeMessages(options, null)), Snowflake.layerGenerator)
