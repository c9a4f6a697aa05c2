/** `@distkv/redis/internal`: for the server, and closed to users, who give a node the option `redis`. */
export { loginTimeoutMs, maxConnections, quorumTimeoutMs } from "./connections/Limits.ts"
export type { LogIn } from "./connections/Login.ts"
export { serveSocket } from "./connections/serveSocket.ts"
export { copyKeys } from "./copy/copyKeys.ts"
export { makeRunnerThread } from "./execution/RunnerThread.ts"
export { Channels } from "./forwarding/Channels.ts"
export { startReplica } from "./RedisReplica.ts"
export { prefix } from "./replication/Layout.ts"
