/** Turns a program's `net.Socket` into a connection in memory to its node's Redis protocol. */
import type { RedisReplica } from "@distkv/redis/internal/testing"
import { intercept, type ServiceProcess } from "@distkv/simulator/internal/explore"
import { AsyncResource } from "node:async_hooks"
import type { Socket } from "node:net"
import { runOutside } from "../Current.ts"
import { CommandObserver } from "./CommandObserver.ts"
import { acceptClient } from "./MemoryClient.ts"
import { Pipe } from "./Pipe.ts"

/** The private method by which traffic restarts the timer of `setTimeout`. */
type TimedSocket = Socket & { readonly _unrefTimer: () => void }

const emitConnected = (socket: Socket): void => {
  Object.assign(socket, { connecting: false }).emit("connect")
  socket.emit("ready")
  // A stream that nobody reads must still notice its end.
  socket.read(0)
}

/** Its result drops the connection, as the end of the process does. */
export const connectSocket = (owner: ServiceProcess, replica: RedisReplica, socket: Socket): () => void => {
  const context = new AsyncResource("distkv")
  const runInProgram = (task: () => void): void => {
    if (socket.destroyed) return
    owner.parts.loop.hasRun = true
    try {
      context.runInAsyncScope(task)
    } catch (error) {
      owner.onUncaught(error)
    }
  }
  const noteTraffic = (): void => (socket as TimedSocket)._unrefTimer()
  const commands = new CommandObserver(owner)
  const replies = new Pipe(owner, {
    announce: (reply) => commands.noteReply(reply),
    pass: (bytes) => {
      if (bytes === null) commands.noteClose()
      runInProgram(() => {
        noteTraffic()
        socket.push(bytes)
      })
    }
  })
  const later = (task: () => void): void => void owner.host.after(0, task)
  later(() => owner.runTask(() => runInProgram(() => emitConnected(socket))))
  const connection = runOutside(() => acceptClient(replica, later, (chunk) => replies.write(chunk)))
  const requests = new Pipe(owner, {
    announce: (request) => commands.noteRequest(request),
    pass: (bytes) => {
      if (bytes === null) return connection?.endInput()
      commands.noteSent()
      connection?.receive(bytes)
    }
  })
  const _write: Socket["_write"] = (chunk: string | Buffer, encoding, done) => {
    noteTraffic()
    requests.write(typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk)
    done()
  }
  const _final: Socket["_final"] = (done) => {
    requests.write(null)
    done()
  }
  Object.assign(socket, { connecting: true, _read: () => {}, _write, _writev: undefined, _final })
  intercept(socket, "_destroy", {
    apply: (...call) => {
      requests.write(null)
      return Reflect.apply(...call)
    }
  })
  return () => connection?.destroy()
}
