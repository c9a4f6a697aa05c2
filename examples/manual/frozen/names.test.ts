/** Every name that the manual and the reference of 0.9.0 show still exists. The manual's type check has the types. */
import { assert, expect, it } from "vitest"
import commands from "./recorded/commands.json" with { type: "json" }
import reference from "./recorded/reference.json" with { type: "json" }
import values from "./recorded/values.json" with { type: "json" }
import { readCommands, readReferenceNames } from "./ReferenceNames.ts"

it.each(Object.entries(values))("%s exports its values", async (entry, names) => {
  const module: unknown = await import(entry)
  const isThere = (name: string): boolean =>
    name.split(".").reduce((outer, part) => Reflect.get(Object(outer), part), module) !== undefined
  assert.deepStrictEqual(names.split(" ").filter((name) => !isThere(name)), [])
})

it.each(Object.entries(reference))("the reference has its %s", (kind, names) => {
  const today = new Set(readReferenceNames()[kind])
  assert.deepStrictEqual(names.split(", ").filter((name) => !today.has(name)), [])
})

it("each command has its flags, and each flag its variable", () => {
  expect(readCommands()).toMatchObject(commands)
})
