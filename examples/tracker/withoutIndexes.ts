/** The version before `main.ts`, for the test of a rollout. It reads all records for each request, and has no pages. */
import { open } from "distkv/promises"
import { Issue, serve, User } from "./Routes.ts"

const kv = await open({ dataDir: process.env.DATA_DIR ?? "./data" })

const users = kv.collection("users/", User)
const issues = kv.collection("issues/", Issue)

serve(kv, {
  issues,
  addUser: (id, user) =>
    kv.transaction(async (tx) => {
      const { entries } = await tx.collection(users).list()
      const isFree = entries.every(({ value }) => value.email !== user.email)
      if (isFree) tx.collection(users).set(id, user)
      return isFree
    }),
  findUserId: async (email) => (await users.list()).entries.find(({ value }) => value.email === email)?.key,
  listIssues: async ({ from, owner, to }) => {
    const isWithin = (at: Date) => at >= (from ?? at) && (to === undefined || at < to)
    const own = (await issues.list()).entries
      .filter(({ value }) => value.owner === owner && isWithin(new Date(value.updatedAt)))
    return { entries: own.sort((a, b) => Date.parse(a.value.updatedAt) - Date.parse(b.value.updatedAt)).reverse() }
  }
})
