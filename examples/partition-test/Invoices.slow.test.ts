import { explore, type ExploreOptions, program } from "distkv/promises/testing"
import { expect, it } from "vitest"

const exploreInvoices = (file: string, options?: ExploreOptions) =>
  explore(() => ({
    service: program(new URL(file, import.meta.url)),
    actions: { invoice: async (app) => (await app.fetch("/invoices/figs", { method: "POST" })).json() },
    model: { initial: 0, invoice: (last) => [last + 1, last + 1] }
  }), options)

it("finds the number that two replicas give out, and the repair passes those steps", async () => {
  const options = { seed: 1, reportDir: false } as const
  const { message, steps } = await exploreInvoices("./bugs/programs/invoices.ts", options).catch((error) => error)
  expect(message).toMatch(/answered 1, but the model answers 2/)
  await exploreInvoices("./bugs/programs/invoicesRepaired.ts", { ...options, steps })
})
