/**
 * Keeps a thread from being ended during a commit. LMDB's writer would wait forever for the rest of its batch, and
 * `process.exit` for the writer. Both threads share the gate's memory.
 *
 * Nor may the thread be ended within a read, since LMDB's addon then aborts the process. Reads are too many to count,
 * so the thread is parked between two turns instead.
 */

const running = 0
const shut = 1
/** 1 from the start of the node until its thread is parked, or has ended. */
const active = 2

/** A commit that takes longer has passed its whole batch to LMDB, and only waits for the disk. */
const patienceMs = 5000

export const makeGateMemory = (): Int32Array => new Int32Array(new SharedArrayBuffer(12))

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

/** In the node's thread, before it starts the node. Returns false if the process is already exiting. */
export const markActive = (gate: Int32Array): boolean => {
  Atomics.store(gate, active, 1)
  return Atomics.load(gate, shut) === 0
}

export const isActive = (gate: Int32Array): boolean => Atomics.load(gate, active) === 1

export const markInactive = (gate: Int32Array): void => {
  Atomics.store(gate, active, 0)
  Atomics.notify(gate, active)
}

/** In the node's thread, once the gate is shut. It blocks until the process ends the thread. */
export const park = (gate: Int32Array): void => {
  markInactive(gate)
  Atomics.wait(gate, shut, 1)
}

/** In the service's thread, at the exit. It blocks until the commits have ended and the thread is parked. */
export const shutGateSync = (gate: Int32Array): void => {
  Atomics.store(gate, shut, 1)
  const deadline = performance.now() + patienceMs
  for (let count; (count = Atomics.load(gate, running)) > 0 && performance.now() < deadline;) {
    Atomics.wait(gate, running, count, deadline - performance.now())
  }
  Atomics.wait(gate, active, 1, deadline - performance.now())
}

/** In the node's thread, before it is parked, or ends with an uncaught error. */
export const shutGate = async (gate: Int32Array): Promise<void> => {
  Atomics.store(gate, shut, 1)
  const deadline = performance.now() + patienceMs
  while (Atomics.load(gate, running) > 0 && performance.now() < deadline) {
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
}
