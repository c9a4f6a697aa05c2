/** All kinds of stored things, each with the first release that has it. */
import { isAtLeast, type Subject } from "./Subject.ts"

/** The releases that wrote the parts of a recording. If they differ, the upgrade between them was never finished. */
export interface Writers {
  readonly state: string
  readonly log: string
}

/** They are loaded on demand, since an earlier release lacks their imports. Redis must write before the history. */
const subjects: ReadonlyArray<readonly [since: string, load: () => Promise<{ readonly subject: Subject }>]> = [
  ["0.5.0", () => import("./subjects/Redis.ts")],
  ["0.1.0", () => import("./subjects/History.ts")],
  ["0.1.0", () => import("./subjects/Keys.ts")],
  ["0.1.0", () => import("./subjects/Sessions.ts")],
  ["0.2.0", () => import("./subjects/Txns.ts")],
  ["0.2.0", () => import("./subjects/Tokens.ts")],
  ["0.2.0", () => import("./subjects/EffectStores.ts")],
  ["0.2.0", () => import("./subjects/Elements.ts")],
  ["0.2.0", () => import("./subjects/Workflows.ts")],
  ["0.3.0", () => import("./subjects/Collections.ts")],
  ["0.4.0", () => import("./subjects/Adapters.ts")],
  ["0.4.0", () => import("./subjects/Jobs.ts")],
  ["0.4.0", () => import("./subjects/Schedules.ts")],
  ["0.7.0", () => import("./subjects/TracedJobs.ts")],
  ["0.2.0", () => import("./subjects/Expiry.ts")]
]

export const loadSubjects = async ({ log, state }: Writers): Promise<ReadonlyArray<Subject>> => {
  const loaders = subjects.filter(([since]) => isAtLeast(state, since)).map(([, load]) => load)
  if (state === "0.8.0" && log === "0.9.0") loaders.unshift(() => import("./subjects/IndexFolder.ts"))
  return (await Promise.all(loaders.map((load) => load()))).map(({ subject }) => subject)
}
