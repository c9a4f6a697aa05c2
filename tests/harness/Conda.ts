/** Programs from conda-forge. */
import { readOutput } from "@distkv/harness"
import { join } from "node:path"
import { fillOnce, needTool, putOnPath } from "./Cache.ts"

export const installFromConda = async (name: string, packages: ReadonlyArray<string>): Promise<void> => {
  const folder = await fillOnce(name, packages, (prefix) => {
    needTool("micromamba", `install it, since ${name} comes from conda-forge`)
    const channel = ["--override-channels", "--channel", "conda-forge"]
    return readOutput(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, ...channel, ...packages])
  })
  putOnPath(join(folder, "bin"))
}
