/** What the files in `deploy` must provide. `npm run deploy:check` runs them as a whole. */
import { assert, it } from "@effect/vitest"
import { execFileSync } from "node:child_process"
import * as fs from "node:fs"
import * as path from "node:path"
import { onGuarded } from "../access/Guarded.ts"
import { runInProcess } from "../cli/InProcess.ts"
import { temporaryDirectory } from "./TestNode.ts"

const deploy = path.join(import.meta.dirname, "..", "..", "..", "..", "deploy")
const read = (file: string): string => fs.readFileSync(path.join(deploy, file), "utf8")

it("every recipe that gives a user's service a read-only root mounts /tmp", () => {
  const recipes = fs.globSync("{redis,run,service}/**/*.yaml", { cwd: deploy })
    .filter((file) => /(read_only|readOnlyRootFilesystem): true/.test(read(file)))
  assert.isNotEmpty(recipes)
  assert.deepStrictEqual(recipes.filter((file) => !/^ +(tmpfs: \[\/tmp\]|mountPath: \/tmp)$/m.test(read(file))), [])
})

it.live.runIf(process.platform === "linux")(
  "the unit's start waits until the status is ready, or the node has ended",
  () =>
    onGuarded(function*({ url }) {
      const dir = yield* temporaryDirectory
      const { stdout: ready } = yield* runInProcess(["status", "--json", "--endpoint", url])
      const answers = ["", ready.replace('"applied":true', '"applied":false'), ready, ready]
      const unit = read("systemd/distkv.service").replaceAll("\\\n", " ")
      const script = /^ExecStartPost=-timeout 60 sh -c '(.*)'$/m.exec(unit)![1]!.replaceAll("$$", "$")
      // Each call of this distkv takes one answer.
      const standIns = 'distkv() { for f in *; do cat "$f"; rm "$f"; return; done; }; sleep() { :; }'
      const listUnasked = (mainPid: string): Array<string> => {
        answers.forEach((answer, i) => fs.writeFileSync(path.join(dir, `${i}`), answer))
        execFileSync("sh", ["-c", `${standIns}; MAINPID=${mainPid}; ${script}`], { cwd: dir, timeout: 60_000 })
        return fs.readdirSync(dir)
      }
      assert.deepStrictEqual(listUnasked("$$"), ["3"])
      assert.lengthOf(listUnasked(String(2 ** 30)), answers.length)
    })
)
