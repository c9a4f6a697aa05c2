/** The client in a bundle for a browser or an edge runtime. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { fileURLToPath } from "node:url"
import { compileFunction } from "node:vm"
import { rolldown } from "rolldown"
import { HttpServer } from "../../src/HttpServer.ts"
import { onNode } from "../http/Harness.ts"
import type { run } from "./BrowserProgram.ts"

const ofNode = ["process", "Buffer", "setImmediate", "clearImmediate", "global", "require"]

const bundle = async (): Promise<{ readonly code: string; readonly builtins: ReadonlyArray<string> }> => {
  const builtins: Array<string> = []
  const built = await rolldown({
    input: fileURLToPath(new URL("BrowserProgram.ts", import.meta.url)),
    platform: "browser",
    onLog: (_, { message }) => void builtins.push(message),
    plugins: [{
      name: "builtins",
      resolveId: { filter: { id: /^node:/ }, handler: (id, from) => void builtins.push(`${from} imports ${id}`) }
    }]
  })
  const { output } = await built.generate({ format: "iife", name: "program", codeSplitting: false })
  await built.close()
  return { code: output[0].code, builtins }
}

/** Runs the bundle with these globals hidden. */
const load = (code: string, hidden: ReadonlyArray<string>): typeof run => {
  const scope = new Proxy({}, {
    get: (_, name) => hidden.includes(String(name)) ? undefined : Reflect.get(globalThis, name),
    set: (_, name, value) => Reflect.set(globalThis, name, value)
  })
  return compileFunction(`${code}\nreturn program.run`, ["globalThis", ...hidden])(scope) as typeof run
}

it.live("the client needs none of Node's modules and globals, with or without WebSockets", () =>
  onNode(() =>
    Effect.gen(function*() {
      const { url } = yield* HttpServer
      const { builtins, code } = yield* Effect.promise(bundle)
      assert.deepStrictEqual(builtins, [])
      for (const hidden of [ofNode, [...ofNode, "WebSocket"]]) {
        assert.strictEqual(
          yield* Effect.promise(() => load(code, hidden)(url)),
          "one one,two,three Changes 3 KeyNotFound"
        )
      }
    })
  ))
