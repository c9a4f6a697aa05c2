/**
 * `SshTransport.stats` across threads. It is synchronous, so the service's thread waits for the node's thread, which
 * answers within one turn of its event loop.
 */
import type { SshStats } from "@distkv/transport-ssh"
import { MessageChannel, receiveMessageOnPort } from "node:worker_threads"
import type { StatsLine } from "./Messages.ts"

/** After this time, the counters of the last answer are returned. */
const patienceMs = 100

export const openStatsLine = (): readonly [service: StatsLine, node: StatsLine] => {
  const { port1, port2 } = new MessageChannel()
  const answered = new Int32Array(new SharedArrayBuffer(4))
  return [{ port: port1, answered }, { port: port2, answered }]
}

/** In the node's thread. It sends the counters once unasked, so that the service always has an answer. */
export const serveStats = ({ answered, port }: StatsLine, stats: () => SshStats): void => {
  port.postMessage(stats())
  port.on("message", (request: number) => {
    port.postMessage(stats())
    Atomics.store(answered, 0, request)
    Atomics.notify(answered, 0)
  })
}

/** In the service's thread, once the node has started. */
export const askForStats = ({ answered, port }: StatsLine, isRunning: () => boolean): () => SshStats => {
  let latest: SshStats
  let asked = 0
  const take = (): SshStats => {
    for (let next; (next = receiveMessageOnPort(port)) !== undefined;) latest = next.message as SshStats
    return { ...latest }
  }
  take()
  return () => {
    // A thread that still owes an answer is not waited for again.
    if (isRunning() && Atomics.load(answered, 0) === asked) {
      const before = asked
      port.postMessage(asked = (asked + 1) | 0)
      Atomics.wait(answered, 0, before, patienceMs)
    }
    return take()
  }
}
