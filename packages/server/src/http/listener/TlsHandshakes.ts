/** Turns accepted sockets into TLS connections. A client that speaks plain HTTP is told to use `https://`. */
import { problemOf } from "@distkv/client/internal"
import { InvalidRequest } from "@distkv/core"
import type { Socket } from "node:net"
import { createServer } from "node:tls"
import { answerAndClose } from "../protocol/BrokenRequest.ts"
import type { ServedCertificate } from "./ServedCertificate.ts"

/** The first byte of a TLS connection (RFC 8446 §5.1). */
const handshakeRecord = 22

const notTls = problemOf(new InvalidRequest({ message: "this port uses TLS: begin the URL with https://" }))

/** Identifies a TCP connection, from its socket or from the TLS socket on top of it. */
const nameOf = ({ localAddress, remoteAddress, remotePort }: Socket): string =>
  `${localAddress} ${remoteAddress} ${remotePort}`

/**
 * Returns the function that takes accepted sockets. Each has `timeoutMs` in all to complete its handshake. HTTP/2 is
 * chosen only if a client offers nothing else, as those of gRPC do.
 */
export const tlsHandshakes = (
  certificate: ServedCertificate,
  timeoutMs: number,
  servesHttp2: () => boolean,
  onSecure: (secure: Socket, plain: Socket) => void
): (socket: Socket) => void => {
  let { pair } = certificate
  const pending = new Map<string, () => Socket>()
  /** The authorities of client certificates at the start of each handshake. */
  const trusted = new WeakMap<Socket, ReadonlySet<string>>()
  const tls = createServer({
    ...pair.context,
    handshakeTimeout: timeoutMs,
    requestCert: pair.authorities.size > 0,
    rejectUnauthorized: false,
    ALPNCallback: ({ protocols }) =>
      ["http/1.1", "http/1.0", ...servesHttp2() ? ["h2"] : []].find((name) => protocols.includes(name))
  })
  tls.on("secureConnection", (socket) => {
    const plain = pending.get(nameOf(socket))?.()
    // The connection may have closed meanwhile.
    if (plain === undefined) return void socket.destroy()
    certificate.clients.admit(socket, trusted.get(plain)!)
    onSecure(socket, plain)
  })
  tls.on("tlsClientError", (_error, socket) => {
    certificate.failedHandshakes++
    socket.destroy()
  })
  return (socket) => {
    const name = nameOf(socket)
    const timer = setTimeout(() => socket.destroy(), timeoutMs)
    const settle = () => {
      clearTimeout(timer)
      if (pending.get(name) === settle) pending.delete(name)
      return socket
    }
    pending.set(name, settle)
    // A client that leaves during the handshake must not keep its place until the time is over.
    socket.allowHalfOpen = false
    socket.once("close", settle).on("error", () => socket.destroy()).once("data", (first: Buffer) => {
      if (first[0] !== handshakeRecord) {
        certificate.failedHandshakes++
        return answerAndClose(notTls, socket)
      }
      if (pair !== certificate.pair) {
        pair = certificate.pair
        tls.setSecureContext(pair.context)
      }
      trusted.set(socket, pair.authorities)
      socket.pause().unshift(first)
      tls.emit("connection", socket)
    })
  }
}
