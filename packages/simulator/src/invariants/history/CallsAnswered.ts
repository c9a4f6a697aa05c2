/** I29, over the whole history. */
import { evidenceOf, type History } from "../../clients/History.ts"

/** I29: every call is answered. */
export const everyCallIsAnswered = (history: History): ReadonlyArray<string> =>
  history.pending().map((call) => `still pending: ${evidenceOf(call)}`)
