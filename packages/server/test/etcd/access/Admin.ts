/** The operator's view of a node in a test: its tokens, and the pools of its gate. */
import { DistKvClient } from "@distkv/client"
import type { AccessRole } from "@distkv/core"
import { vi } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import { Gate } from "../../../src/access/Gate.ts"
import { operator, send } from "../../access/Guarded.ts"
import { eventually, patience } from "../../process/TestNode.ts"

export const administer = Effect.fnUntraced(function*({ url }: { readonly url: string }) {
  const { tokens } = yield* DistKvClient.make({ endpoints: [url], token: operator, webSocket: false })
  // A server does not show its gate.
  const spy = vi.spyOn(Gate.prototype, "identify")
  yield* send(url, operator, "GET /v1/whoami")
  const gate = spy.mock.contexts[0] as Gate
  spy.mockRestore()
  const listHeld = (): string =>
    Object.entries(gate.pools).flatMap(([name, { used }]) => used === 0 ? [] : [`${name}: ${used}`]).join(", ")
  return {
    gate,
    create: (name: string, role: AccessRole, ...prefixes: ReadonlyArray<string>) =>
      Effect.map(tokens.create({ name, role, prefixes }), ({ token }) => Redacted.value(token)),
    revoke: (name: string) => tokens.revoke(name),
    untilIdle: eventually("all pools are empty", patience, Effect.sync(() => listHeld() === "" || undefined), listHeld)
  }
})
export type Admin = Effect.Success<ReturnType<typeof administer>>
