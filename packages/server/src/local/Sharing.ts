/** All that `open` loads to use a shared directory. */
export { readSecrets } from "@distkv/transport-ssh/internal"
export { readUserPassword } from "../redis/UserPassword.ts"
export { openChannel, prepareDirectory } from "./Attaching.ts"
export { describeContradiction } from "./Contradictions.ts"
export { describeWait, findNode, keepPorts } from "./Finding.ts"
export { addStoreHandle } from "./StoreHandles.ts"
export { trackDiskThreads } from "./trackDiskThreads.ts"
