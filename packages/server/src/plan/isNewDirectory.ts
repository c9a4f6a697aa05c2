import { existsSync } from "node:fs"
import { join } from "node:path"

/** True until a node has started in it. The directory may be missing. */
export const isNewDirectory = (dataDir: string): boolean => !existsSync(join(dataDir, "identity.json"))
