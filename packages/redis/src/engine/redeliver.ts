import type { ServerState } from "../state/ServerState.ts"

/** Gives these clients their stored messages after that number. Returns those that have missed one which is gone. */
export const redeliver = (
  { keyspace, options: { host }, subscriptions, timeLimit }: ServerState,
  ids: ReadonlySet<number>,
  position: number
): ReadonlySet<number> => {
  const missed = keyspace.messages.listAfter(position)
  if (missed === undefined) return ids
  const incomplete = new Set<number>()
  for (const message of missed) {
    timeLimit.restart()
    for (const { bytes, client: { id } } of subscriptions.repeat(message)) {
      if (!ids.has(id)) continue
      if (message.text === undefined) incomplete.add(id)
      else host.push(id, bytes, true)
    }
    for (const { id } of subscriptions.overrun) if (ids.has(id)) incomplete.add(id)
    subscriptions.overrun.clear()
  }
  return incomplete
}
