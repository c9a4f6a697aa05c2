/** `@distkv/transport-ssh/internal`: for the command line, and closed to users. It does not load SSH. */
export { findListenAddress, lookUpForSocket, names } from "./names/Names.ts"
export { readSecrets } from "./secrets/Secrets.ts"
export { chooseListener, resolveSettings, sshOptionNames, sshSettings } from "./SshSettings.ts"

/** The files of a node's own key, of either type. */
export const keyFiles: ReadonlyArray<string> = ["id_ed25519", "id_ed25519.pub", "id_rsa", "id_rsa.pub"]
