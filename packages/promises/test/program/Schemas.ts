/** One schema in each library, with a transformation, a constant default and a drawn one. */
import { type } from "arktype"
import { setImmediate } from "node:timers/promises"
import * as v from "valibot"
import { z } from "zod"
import type { StandardSchema } from "../../src/index.ts"

export interface JobInput {
  /** In seconds; it reads in milliseconds. */
  readonly pause: number
  readonly tags: Array<string>
  readonly runs?: number | undefined
  readonly id?: number | undefined
}

export interface Job extends JobInput {
  readonly runs: number
  readonly id: number
}

const toMs = (seconds: number): number => seconds * 1000
const isAllowed = ({ tags }: Job): Promise<boolean> => setImmediate(!tags.includes("banned"))

const inZod = (drawId: () => number) =>
  z.object({
    pause: z.number().transform(toMs),
    tags: z.array(z.string().trim()),
    runs: z.number().default(0),
    id: z.number().default(drawId)
  })

const inValibot = (drawId: () => number) =>
  v.object({
    pause: v.pipe(v.number(), v.transform(toMs)),
    tags: v.array(v.pipe(v.string(), v.trim())),
    runs: v.optional(v.number(), 0),
    id: v.optional(v.number(), drawId)
  })

/** ArkType has no asynchronous checks. */
export const schemas: Readonly<Record<string, (drawId: () => number) => StandardSchema<JobInput, Job>>> = {
  Zod: inZod,
  "asynchronous Zod": (drawId) => inZod(drawId).refine(isAllowed),
  Valibot: inValibot,
  "asynchronous Valibot": (drawId) => v.pipeAsync(inValibot(drawId), v.checkAsync((job) => isAllowed(job))),
  ArkType: (drawId) =>
    type({ pause: ["number", "=>", toMs], tags: "string.trim[]", runs: "number = 0", id: ["number", "=", drawId] })
}
