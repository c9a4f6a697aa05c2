/**
 * Keeps a thread from being ended during a commit. LMDB's writer would wait forever for the rest of its batch, and
 * `process.exit` for the writer. Both threads share the gate's memory.
 */

const running = 0
const shut = 1

/** A commit that takes longer has passed its whole batch to LMDB, and only waits for the disk. */
const patienceMs = 5000

export const makeGateMemory = (): Int32Array => new Int32Array(new SharedArrayBuffer(8))

/** In the node's thread. Once the gate is shut, a commit neither begins nor settles. */
export const passGate = async (gate: Int32Array, commit: () => Promise<void>): Promise<void> => {
  // It is counted before the check, so the other thread cannot miss it.
  Atomics.add(gate, running, 1)
  const isShut = Atomics.load(gate, shut) === 1
  try {
    if (!isShut) await commit()
  } finally {
    Atomics.sub(gate, running, 1)
    Atomics.notify(gate, running)
  }
  if (isShut) await new Promise(() => undefined)
}

/** In the service's thread, when the process exits. It blocks until the running commits have ended. */
export const shutGateSync = (gate: Int32Array): void => {
  Atomics.store(gate, shut, 1)
  const deadline = performance.now() + patienceMs
  for (let count; (count = Atomics.load(gate, running)) > 0 && performance.now() < deadline;) {
    Atomics.wait(gate, running, count, deadline - performance.now())
  }
}

/** In the node's thread, before it ends with an uncaught error. */
export const shutGate = async (gate: Int32Array): Promise<void> => {
  Atomics.store(gate, shut, 1)
  const deadline = performance.now() + patienceMs
  while (Atomics.load(gate, running) > 0 && performance.now() < deadline) {
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
}
