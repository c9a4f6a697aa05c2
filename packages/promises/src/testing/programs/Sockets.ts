/** A program's outgoing connections and lookups. Only those to Redis and of `localhost` lead anywhere. */
import { demand, intercept, type ServiceProcess, type Undo } from "@distkv/simulator/internal/explore"
import { Predicate } from "effect"
import { Socket as UdpSocket } from "node:dgram"
import { Socket } from "node:net"
import { loadingPackage, type Program, replaceCall } from "./Current.ts"
import { refuseIo } from "./RealIo.ts"
import { redisPort } from "./redis/RedisOption.ts"

export const refuseRedis = (owner: ServiceProcess): never =>
  refuseIo(owner, "the Redis protocol", "which is simulated only with an option: write program(entry, { redis: true })")

/** `net.connect` passes its arguments as one array. */
const isToRedis = (args: ReadonlyArray<unknown>): boolean => {
  const [target] = args.flat()
  return Number(Predicate.hasProperty(target, "port") ? target.port : target) === redisPort
}

/** A package is loaded outside of the simulation, where it would reach a real Redis. */
const refuseWhileLoading = (): Undo =>
  intercept(Socket.prototype, "connect", {
    apply: (real, self, args) => {
      const file = loadingPackage.getStore()
      demand(
        file === undefined || !isToRedis(args),
        `${file} connects to Redis while it loads, and all nodes would share that client: make it in a function`
      )
      return Reflect.apply(real, self, args)
    }
  })

const connect = ({ connectToRedis, owner }: Program, args: ReadonlyArray<unknown>, socket: Socket): Socket => {
  if (!isToRedis(args)) return refuseIo(owner, "a socket")
  if (connectToRedis === undefined) return refuseRedis(owner)
  for (const callback of args.flat().filter(Predicate.isFunction)) socket.once("connect", callback as () => void)
  connectToRedis(socket)
  return socket
}

const loopback = { address: "127.0.0.1", family: 4 }

/** Fastify asks for the addresses of localhost, to listen on each, and node-redis for that of its server. */
const lookUp = (
  { connectToRedis, owner }: Program,
  [name, options]: ReadonlyArray<unknown>
): typeof loopback | Array<typeof loopback> => {
  if (name !== "localhost" && connectToRedis === undefined) refuseIo(owner, "a DNS lookup")
  return Predicate.hasProperty(options, "all") && options.all === true ? [{ ...loopback }] : { ...loopback }
}

export const replaceSockets = (): ReadonlyArray<Undo> => {
  const dns = process.getBuiltinModule("node:dns")
  return [
    refuseWhileLoading(),
    replaceCall(Socket.prototype, "connect", (program, args, _, socket) => connect(program, args, socket)),
    // Its `send` and `connect` begin with this call, and the lookups below would lead them to a real port.
    replaceCall(UdpSocket.prototype, "bind", ({ owner }) => refuseIo(owner, "a UDP socket")),
    replaceCall(dns.promises, "lookup", (program, args) => Promise.resolve(lookUp(program, args))),
    replaceCall(dns, "lookup", (program, args) => {
      const found = lookUp(program, args)
      const results = Array.isArray(found) ? [found] : [found.address, found.family]
      setImmediate(args.at(-1) as (...all: Array<unknown>) => void, null, ...results)
    })
  ]
}
