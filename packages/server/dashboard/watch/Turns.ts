/**
 * A browser opens at most six connections to a host, for all tabs together. Six streams would block every other
 * request, so tabs share three, and take turns if more are watching.
 */
const slots = ["distkv-stream-1", "distkv-stream-2", "distkv-stream-3"] as const

/** Runs `stream` in a slot. It should return soon after `isWanted` says that another tab is waiting. */
export const inTurn = async (
  signal: AbortSignal,
  stream: (isWanted: () => boolean) => Promise<void>
): Promise<void> => {
  // Over plain HTTP from another machine there are no locks. Hidden tabs still close their streams.
  if (!isSecureContext) return stream(() => false)
  const { held = [], pending = [] } = await navigator.locks.query()
  const users = (slot: string) => [...held, ...pending].filter(({ name }) => name === slot).length
  const slot = slots.reduce((best, one) => users(one) < users(best) ? one : best)
  await navigator.locks.request(slot, { signal }, async () => {
    let isWanted = false
    const check = async () => {
      isWanted = (await navigator.locks.query()).pending?.some(({ name }) => name === slot) === true
    }
    const timer = setInterval(() => void check(), 400)
    await stream(() => isWanted).finally(() => clearInterval(timer))
  })
}
