/** Cleanup that runs however the process ends: normally, on an uncaught error, or on a signal. */
import { constants } from "node:os"

const actions = new Set<() => void>()
let isInstalled = false

const runActions = (): void => {
  for (const action of [...actions].reverse()) {
    actions.delete(action)
    try {
      action()
    } catch (error) {
      console.error(error)
    }
  }
}

/** Handlers are installed on first use, so that importing this package does not change a test runner's process. */
const installHandlers = (): void => {
  isInstalled = true
  process.once("exit", runActions)
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.once(signal, () => process.exit(128 + constants.signals[signal]))
  }
}

/** Runs `action` when the process exits, in reverse order of registration. The returned function runs it earlier. */
export const atExit = (action: () => void): () => void => {
  if (!isInstalled) installHandlers()
  actions.add(action)
  return () => {
    if (actions.delete(action)) action()
  }
}
