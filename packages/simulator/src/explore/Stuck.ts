/** Names the likely cause of a call that never ends. */

export const explainStuck = (sharedStores: ReadonlySet<string>, unfinished: ReadonlyArray<string>): string => {
  const [shared] = sharedStores
  if (shared !== undefined) {
    return `${shared}, through a variable that all simulated nodes share. Keep the store in a variable inside of ` +
      "service, or use program(url), which gives each process its own modules. globalThis is shared even then."
  }
  const cause = unfinished.length > 0
    ? `The service has started ${unfinished.join(" and ")}, which cannot end in a simulation. ` +
      "If it waits for that, use a synchronous call or a fake."
    : "That is a deadlock, an endless wait, or real I/O, which needs a fake."
  return `${cause} If it is only slow, raise settleMs.`
}
