/** The transport between nodes over SSH, and the management of its keys. */
export * as SshTunnels from "./clients/SshTunnels.ts"
export * as Keys from "./keys/Keys.ts"
export type { SecretOptions } from "./secrets/Secrets.ts"
export { type SshStats, SshTransport, type SshTransportOptions, type Trust } from "./SshTransport.ts"
export { encryption } from "./wire/Encryption.ts"
