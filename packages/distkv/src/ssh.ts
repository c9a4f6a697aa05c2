/** `distkv/ssh`: the transport between nodes, and their keys. */
export {
  type SecretOptions,
  type SshStats,
  SshTransport,
  type SshTransportOptions,
  SshTunnels,
  type Trust
} from "@distkv/transport-ssh"
