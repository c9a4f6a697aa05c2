/** Runs fibers until all of them wait, and lets Promises react in between. */
import { SettlingScheduler } from "@distkv/core/internal/contract"

export class Settling extends SettlingScheduler {
  /** Resolves in a later turn of the event loop, when the Promises that have settled are handled. */
  nextTurn(): Promise<void> {
    return new Promise((resolve) => this.later.scheduleTask(resolve, 0))
  }
}
