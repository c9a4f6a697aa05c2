/** `@distkv/transport-ssh/internal`: for the command line, and closed to users. It does not load SSH. */
export { sshSettings } from "./SshSettings.ts"
