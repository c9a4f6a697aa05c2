/** Programs from conda-forge. */
import { join } from "node:path"
import { fillOnce, needTool, putOnPath } from "./Cache.ts"
import { readOutput } from "./Processes.ts"

/** Returns the folder with these packages. */
export const unpackFromConda = (name: string, packages: ReadonlyArray<string>): Promise<string> =>
  fillOnce(name, packages, (prefix) => {
    needTool("micromamba", `install it, since ${name} comes from conda-forge`)
    const channel = ["--override-channels", "--channel", "conda-forge"]
    return readOutput(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, ...channel, ...packages])
  })

export const installFromConda = async (name: string, packages: ReadonlyArray<string>): Promise<void> =>
  putOnPath(join(await unpackFromConda(name, packages), "bin"))
