import { SshTunnels } from "@distkv/transport-ssh"

export const makeTunnels = SshTunnels.make
