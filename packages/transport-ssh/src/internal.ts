/** `@distkv/transport-ssh/internal`: for the command line, and closed to users. It does not load SSH. */
export { findListenAddress, lookUpForSocket, names } from "./names/Names.ts"
export { readSecrets } from "./secrets/Secrets.ts"
export { chooseListener, defaultPort, sshSettings } from "./SshSettings.ts"
