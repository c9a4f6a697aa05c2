/** The figures of the section `redis`, with their targets. */
import { maximum, minimum } from "@distkv/harness"
import type { Found } from "../report/Figures.ts"
import { median } from "../report/Summary.ts"

export const redisFigures = {
  backlog: { label: "processor time for a BullMQ job in a backlog / Redis", most: 3.5 },
  trickle: { label: "processor time for a BullMQ job at 30 a second / Redis", most: 3.5 },
  messages: { label: "processor time for a message to three subscribers / Redis", most: 2 },
  set: { label: "rate of SET with 64 clients / Redis", least: 0.4 },
  get: { label: "rate of GET with 64 clients / Redis", least: 0.4 },
  image: { label: "longest delay of a command during an image, ms", most: 100 },
  failover: { label: "failover beyond the election, ms", most: 1000 }
} as const

/** The values of all rounds. */
export type Measured = Partial<Record<keyof typeof redisFigures, Array<number>>>

export const findRedisFigure = (name: string) => (raw: unknown): Found | undefined => {
  const values = (raw as Measured)[name as keyof Measured]
  if (values === undefined) return undefined
  const detail = `${minimum(values).toFixed(2)} to ${maximum(values).toFixed(2)}`
  return { value: median(values), rounds: values.length, errors: 0, detail }
}
