/**
 * A proxy in front of each node's SSH port. It works on machines without namespaces, and can always reset connections.
 * It identifies the calling node by the process that owns the other end of the socket.
 */
import { atExit, drawPort } from "@distkv/harness"
import { readdirSync, readFileSync, readlinkSync } from "node:fs"
import { connect, createServer, type Socket } from "node:net"
import type { Network } from "./Network.ts"

interface Pipe {
  readonly dialler: number
  readonly target: number
  readonly near: Socket
  readonly far: Socket
}

/** The inode of the socket that is connected from one loopback port to another. */
const findInode = (fromPort: number, toPort: number): string | undefined => {
  const parsePort = (address = ""): number => Number.parseInt(address.split(":")[1] ?? "", 16)
  for (const line of readFileSync("/proc/net/tcp", "utf8").split("\n").slice(1)) {
    const fields = line.trim().split(/\s+/)
    if (parsePort(fields[1]) === fromPort && parsePort(fields[2]) === toPort) return fields[9]
  }
  return undefined
}

const ownsSocket = (pid: number, inode: string): boolean => {
  try {
    return readdirSync(`/proc/${pid}/fd`).some((fd) => {
      try {
        return readlinkSync(`/proc/${pid}/fd/${fd}`) === `socket:[${inode}]`
      } catch {
        return false // closed meanwhile
      }
    })
  } catch {
    return false // ended meanwhile
  }
}

/** A node that is far from all others. */
export interface Distance {
  readonly node: number
  readonly roundTripMs: number
}

/** Returns a function that runs actions in order, each after the time that this pipe takes one way. */
const delayFor = ({ dialler, target }: Pipe, distance: Distance | undefined): (action: () => void) => void =>
  distance?.node === dialler || distance?.node === target
    ? (action) => void setTimeout(action, distance.roundTripMs / 2)
    : (action) => action()

export const makeProxies = async (nodes: number, distance?: Distance): Promise<Network> => {
  const pids = new Map<number, number>()
  const ports: Array<number> = []
  for (let node = 0; node < nodes; node++) ports.push(await drawPort())
  const silent = new Set<string>()
  const pipes = new Set<Pipe>()

  const findDialler = (socket: Socket): number | undefined => {
    const inode = findInode(socket.remotePort ?? 0, socket.localPort ?? 0)
    if (inode === undefined) return undefined
    for (const [node, pid] of pids) if (ownsSocket(pid, inode)) return node
    return undefined
  }

  /** Pauses or resumes each direction. */
  const applySilence = ({ dialler, far, near, target }: Pipe): void => {
    const direct = (from: Socket, isSilent: boolean): void => void (isSilent ? from.pause() : from.resume())
    direct(near, silent.has(`${dialler}-${target}`))
    direct(far, silent.has(`${target}-${dialler}`))
  }

  const join = (near: Socket, target: number): void => {
    near.on("error", () => undefined)
    const dialler = findDialler(near)
    const port = ports[target]
    if (dialler === undefined || port === undefined) return void near.destroy()
    const far = connect({ host: "127.0.0.1", port, noDelay: true })
    const pipe = { dialler, target, near, far }
    pipes.add(pipe)
    const later = delayFor(pipe, distance)
    const pass = (from: Socket, to: Socket): void => {
      from.on("data", (chunk) => later(() => to.write(chunk) || from.pause()))
      to.on("drain", () => applySilence(pipe))
      from.on("error", () => undefined)
      from.once("close", () => {
        pipes.delete(pipe)
        // A close does not cross a silenced link either.
        if (!silent.has(`${dialler}-${target}`) && !silent.has(`${target}-${dialler}`)) later(() => to.destroy())
      })
      from.once("end", () => later(() => to.end()))
    }
    pass(near, far)
    pass(far, near)
    applySilence(pipe)
  }

  const servers = await Promise.all(Array.from({ length: nodes }, (_, node) => {
    const server = createServer({ noDelay: true }, (near) => join(near, node))
    atExit(() => server.close())
    return new Promise<typeof server>((resolve) => server.listen(0, "127.0.0.1", () => resolve(server)))
  }))
  const proxyPort = (node: number): number => {
    const address = servers[node]?.address()
    return typeof address === "object" && address !== null ? address.port : 0
  }
  return {
    kind: "proxy",
    raftFlags: (node) => ["--raft", `127.0.0.1:${ports[node]}`, "--advertise", `127.0.0.1:${proxyPort(node)}`],
    raftAddress: (node) => `127.0.0.1:${ports[node]}`,
    outside: { at: (command) => command, sources: Array.from({ length: 20 }, (_, i) => `127.0.0.${200 + i}`) },
    at: (_node, command) => command,
    started: (node, pid) => void pids.set(node, pid),
    silence: (from, to) => {
      silent.add(`${from}-${to}`)
      pipes.forEach(applySilence)
    },
    heal: () => {
      silent.clear()
      for (const pipe of pipes) {
        // Delivers the closes that happened while the link was silenced.
        if (pipe.near.destroyed || pipe.far.destroyed) {
          pipe.near.destroy()
          pipe.far.destroy()
        } else applySilence(pipe)
      }
    },
    reset: (one, other) => {
      let ended = 0
      for (const { dialler, far, near, target } of pipes) {
        if ((dialler !== one || target !== other) && (dialler !== other || target !== one)) continue
        near.destroy()
        far.destroy()
        ended++
      }
      return ended
    }
  }
}
