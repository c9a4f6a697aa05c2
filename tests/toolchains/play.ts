/** Checks one installed project: `play.ts ROW DIRECTORY`. */
import { describeError } from "@distkv/harness"
import { Project } from "./Project.ts"
import { rows } from "./rows/index.ts"

const [name = "", directory = ""] = process.argv.slice(2)
try {
  await rows.get(name)!.check(new Project(directory))
  process.exit(0)
} catch (error) {
  console.error(describeError(error))
  process.exit(1)
}
