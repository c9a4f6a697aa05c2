/** Finds out how much memory the process may use. */
import { totalmem } from "node:os"

/** The limit of the container, or `Infinity`. Without one, cgroups report a number far above the machine's memory. */
export const readContainerBytes = (): number => {
  const limit = process.constrainedMemory() ?? 0
  return limit > 0 && limit < totalmem() ? limit : Infinity
}
