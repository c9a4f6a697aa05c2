/** Constants of the SSH protocol between nodes: names, algorithms, sizes. */
import { maxMessageBytes } from "@distkv/core"
import type { Algorithms, KexAlgorithm } from "ssh2"
import { hasPostQuantumExchange } from "./Encryption.ts"

/** The user name of all nodes. They are identified by their keys. */
export const sshUser = "raft"

/** The program's name in SSH's first line. */
export const sshIdent = "distkv"

/** Raft traffic uses a direct-tcpip channel to this reserved name. Nodes never open a TCP connection for it. */
export const raftLane = { host: "raft", port: 1 } as const

/** The reserved name of the lane for bulk data. Until it is open, the link works without it. */
export const bulkLane = { host: "bulk", port: 1 } as const

/** The lane of `MemberLanes`. A node without that service neither opens nor accepts it, and the link works without. */
export const serviceLane = { host: "service", port: 1 } as const

/** Clients reach the HTTP interface under this reserved name: `ssh -L 11000:http:80`. */
export const httpLane = { host: "http", port: 80 } as const

/** Control requests use this subsystem, which is also available to `ssh -s`. */
export const controlSubsystem = "distkv-control"

/** Replicas meet over this subsystem. Only a node with a secret has it. */
export const meetingSubsystem = "distkv-meeting"

/** ML-KEM combined with X25519. ssh2's type declarations do not list it. */
const postQuantumExchange = "mlkem768x25519-sha256" as KexAlgorithm

/**
 * The only accepted algorithms. GCM prevents the Terrapin attack and needs no MAC; its packet counter does not wrap
 * within a session. RSA keys sign with SHA-2. The MACs are never used, but ssh2 needs a list.
 */
export const algorithms: Algorithms = {
  kex: [...hasPostQuantumExchange ? [postQuantumExchange] : [], "curve25519-sha256", "curve25519-sha256@libssh.org"],
  serverHostKey: ["ssh-ed25519", "ecdsa-sha2-nistp256", "rsa-sha2-512", "rsa-sha2-256"],
  cipher: ["aes128-gcm@openssh.com", "aes256-gcm@openssh.com"],
  hmac: ["hmac-sha2-256-etm@openssh.com", "hmac-sha2-512-etm@openssh.com"],
  compress: ["none"]
}

/** The first byte of each frame after its length. Numbers are never reused. */
export const frameKind = { hello: 1, message: 2, ping: 3 } as const

/**
 * The maximum size of a frame, including its kind. A larger length closes the connection before anything is buffered.
 */
export const maxFrameBytes = maxMessageBytes + 1

/** The maximum size of a frame before the first hello is accepted. */
export const maxHelloBytes = 1024

/** The most data in one packet, for a peer whose hello has the bit `largePackets`. Others get 32 KiB. */
export const largePacketBytes: number = 256 * 1024

/** A feature bit of one connection. Those of nodes are below 2^30. */
export const largePackets: bigint = 1n << 32n

/** The lanes of a connection. */
export type LaneName = "raft" | "control" | "bulk" | "service"
