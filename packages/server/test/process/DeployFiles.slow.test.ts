/** What the files in `deploy` must provide. `npm run deploy:check` runs them as a whole. */
import { assert, it } from "@effect/vitest"
import * as fs from "node:fs"
import * as path from "node:path"

const deploy = path.join(import.meta.dirname, "..", "..", "..", "..", "deploy")
const read = (file: string): string => fs.readFileSync(path.join(deploy, file), "utf8")

it("every recipe that gives a user's service a read-only root mounts /tmp", () => {
  const recipes = fs.globSync("{redis,run,service}/**/*.yaml", { cwd: deploy })
    .filter((file) => /(read_only|readOnlyRootFilesystem): true/.test(read(file)))
  assert.isNotEmpty(recipes)
  assert.deepStrictEqual(recipes.filter((file) => !/^ +(tmpfs: \[\/tmp\]|mountPath: \/tmp)$/m.test(read(file))), [])
})
