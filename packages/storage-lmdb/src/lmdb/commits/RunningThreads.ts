/** Makes the exit of the process wait for the commit threads. */

/** A commit that takes longer at the exit of the process only waits for the disk. */
const exitPatienceMs = 5000

/** The `busy` words of all threads. They share one listener, because Node warns of more than ten. */
const running = new Set<Int32Array>()

/** Node would end a thread in the middle of its transaction, with LMDB's lock held. */
export const awaitCommits = (): void => {
  for (const busy of running) Atomics.wait(busy, 0, 1, exitPatienceMs)
}

export const addRunning = (busy: Int32Array): void => {
  if (running.add(busy).size === 1) process.on("exit", awaitCommits)
}

export const removeRunning = (busy: Int32Array): void => {
  if (running.delete(busy) && running.size === 0) process.off("exit", awaitCommits)
}
