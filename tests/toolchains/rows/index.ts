import { bundlers } from "./Bundlers.ts"
import { exploring } from "./Explore.ts"
import { frameworks } from "./Frameworks.ts"
import { ownLayers } from "./OwnLayers.ts"
import { publishing } from "./Publishing.ts"
import { redis } from "./Redis.ts"
import type { Row } from "./Row.ts"
import { runtimes } from "./Runtimes.ts"
import { systems } from "./Systems.ts"

export const rows: ReadonlyMap<string, Row> = new Map(
  Object.entries({
    ...runtimes,
    ...bundlers,
    ...exploring,
    ...frameworks,
    ...redis,
    ...systems,
    ...ownLayers,
    ...publishing
  })
)
