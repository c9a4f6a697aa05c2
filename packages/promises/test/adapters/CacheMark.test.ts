import { withCacheMark as markInCore } from "@distkv/core/internal"
import { assert, it } from "vitest"
import { withCacheMark } from "../../src/adapters/CacheMark.ts"

it("the adapters and the store mark cached values with the same released bytes", () => {
  assert.strictEqual(withCacheMark("{}"), "\t\r \r\t{}")
  assert.strictEqual(markInCore("{}"), withCacheMark("{}"))
})
