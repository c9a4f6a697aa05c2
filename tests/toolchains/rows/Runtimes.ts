/** Versions of Node, module formats, TypeScript's resolutions, and the package without Effect. */
import { drawPort, repository } from "@distkv/harness"
import { rmSync } from "node:fs"
import { join } from "node:path"
import { expectText, type Project } from "../Project.ts"
import type { Row, Rows } from "./Row.ts"

/** Under another name, so that npm does not put it on the PATH. */
export const nodeTool = (version: string): string =>
  `other-node@npm:node-${process.platform}-${process.arch}@${version}`
export const otherNode = (project: Project): string => project.path("node_modules", "other-node", "bin", "node")

const checkNode = async (project: Project, node: string): Promise<void> => {
  await project.expectExercise([node, "main.js", "data/main"])
  const ports = await Promise.all([drawPort(), drawPort(), drawPort()])
  await project.expect([node, "failover.js", "data/failover", ...ports.map(String)], "true 1")
  await project.expect([node, "effect.js", "data/effect"], "1 promises effect")
  await project.expect([node, "lmdb.cjs", "data/lmdb"], "the node's value and own value")
  const program = project.path("node_modules", "distkv", "dist", "server", "bin", "distkv.mjs")
  await project.expect([node, program, "init", "--data-dir", "data/program"], /ssh-ed25519/)
}

const onNode = (version: string): Row => ({
  description: `the same on Node ${version}`,
  template: "node",
  tools: [nodeTool(version)],
  check: async (project) => {
    await project.expect([otherNode(project), "--version"], `v${version}`)
    await checkNode(project, otherNode(project))
  }
})

/** This command runs all three tiers of a package's tests, each of which has a limit of its own. */
const suiteLimitMs = 3_600_000

export const oldestNode = "22.13.0"
const vitest = join(repository, "node_modules", "vitest", "vitest.mjs")

export const runtimes: Rows = {
  "node": {
    description: "import and require, a failover, and LMDB shared with the Effect API and with the application",
    template: "node",
    isQuick: true,
    check: (project) => checkNode(project, process.execPath)
  },
  "node-22.13": { ...onNode(oldestNode), isQuick: true },
  "node-22": onNode("22.24.0"),
  "node-22-http": {
    description:
      `the server's tests of HTTP and frames on Node ${oldestNode}, since it uses private parts of node:http`,
    template: "node",
    tools: [nodeTool(oldestNode)],
    check: async (project) => {
      const files = ["test/http", "test/frames", "--exclude=**/{Laws.slow,SnapshotRoute.slow,*.long}.test.*"]
      const command = [otherNode(project), vitest, "run", "--project", "server", ...files] as const
      const output = await project.run(command, { NODE_OPTIONS: "--experimental-strip-types" }, repository)
      expectText("vitest", output, /Tests +\d+ passed/)
    }
  },
  "bundle-tests": {
    description: "the tests of the Promise API on the bundle",
    template: "node",
    check: async (project) => {
      const bundle = project.path("node_modules", "distkv", "dist", "promises", "index.mjs")
      const command = [process.execPath, vitest, "run", "--project", "promises"] as const
      const output = await project.run(command, { PROMISES_BUNDLE: bundle }, repository, suiteLimitMs)
      expectText("vitest", output, /Tests +\d+ passed/)
    }
  },
  "node-20": {
    description: "an older Node is told which version is needed",
    template: "node",
    tools: [nodeTool("20.20.2")],
    check: async (project) => {
      for (const load of ['import("distkv/promises")', 'require("distkv/promises")', 'import("distkv/server")']) {
        const output = await project.run([otherNode(project), "--eval", load]).catch(String)
        expectText(load, output, /^Error: distkv needs Node 22\.13 or newer, but this is 20\.20\.2$/m)
      }
    }
  },
  "typescript": {
    description: "CommonJS with node10 and node16 resolution, and nodenext and bundler, without skipLibCheck",
    template: "types",
    check: async (project) => {
      const modes = [["commonjs", "node10"], ["node16", "node16"], ["nodenext", "nodenext"], ["preserve", "bundler"]]
      for (const [module, moduleResolution] of modes) {
        const compilerOptions = { strict: true, target: "es2022", module, moduleResolution }
        project.write("tsconfig.json", JSON.stringify({ compilerOptions, files: ["main.ts"] }))
        await project.run(["tsc"])
        await project.expectExercise(["node", "main.js"])
        rmSync(project.path("data"), { recursive: true })
      }
    }
  },
  "effect-3": {
    description: "@distkv/promises beside Effect 3, with register and the command",
    template: "effect3",
    isAlone: true,
    isQuick: true,
    check: async (project) => {
      await project.run(["npm", "ls"])
      await project.expectExercise(["node", "main.js"])
      const registered = ["node", "--import", "@distkv/promises/register", "status.js"] as const
      expectText("status.js", await project.run(registered, { DISTKV_REDIS: "127.0.0.1:0" }), /redis:\/\/127/)
      await project.run(["distkv", "verify", "--data-dir", "raft"])
    }
  }
}
