/** A storage without history passes all tests that are not left out for it. */
import { describe, test } from "vitest"
import { type RegisterTest, testStorage } from "../../src/index.ts"
import { makeMemoryStorage } from "./MemoryStorage.ts"

const register: RegisterTest = test

describe.each(["past", "eventsUnsafe"])("without %s", async (member) => {
  await testStorage(
    (name, options, run) => options.skip || register(name, options, run),
    makeMemoryStorage({ [member]: undefined })
  )
})
