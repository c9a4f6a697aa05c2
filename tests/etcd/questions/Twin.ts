/** Runs the server's test that needs a real etcd beside it. */
import { readOutput, repository } from "@distkv/harness"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { expectTrue, type Judge } from "../Judge.ts"
import { etcd } from "../stores/Etcd.ts"

export const twin: Judge = {
  name: "twin",
  about: "10,000 random requests get the same answers as from a real etcd",
  install: etcd.install,
  run: async ({ folder, product, score }) => {
    if (product === etcd) return score.note("note", "left out, since it compares distkv with etcd")
    await score.check("all answers are equal", async () => {
      const report = join(folder, "report.json")
      const reporters = ["--reporter=default", "--reporter=json", `--outputFile.json=${report}`]
      await readOutput(["vitest", "run", ...reporters, "packages/server/test/etcd/kv/Twin"], {
        cwd: repository,
        env: { ...process.env, DISTKV_ETCD: "etcd" }
      })
      const { numPassedTests }: { numPassedTests: number } = JSON.parse(readFileSync(report, "utf8"))
      expectTrue(numPassedTests > 0, "no test has run")
    })
  }
}
