/** An issue tracker with login by e-mail, and paged lists by owner and date. See README.md. */
import { DistKvError, open } from "distkv/promises"
import { Issue, serve, User } from "./Routes.ts"

const kv = await open({ dataDir: process.env.DATA_DIR ?? "./data" })

const users = kv.collection("users/", User, { indexes: { byEmail: { on: ["email"], unique: true } } })
const issues = kv.collection("issues/", Issue, { indexes: { byOwner: { on: ["owner", "updatedAt"] } } })

serve(kv, {
  issues,
  addUser: async (id, user) => {
    try {
      await users.set(id, user)
      return true
    } catch (error) {
      if (error instanceof DistKvError && error.code === "InvalidRequest" && error.duplicate) return false
      throw error
    }
  },
  findUserId: async (email) => (await users.index.byEmail.get([email]))?.key,
  listIssues: ({ owner, ...page }) => issues.index.byOwner.list({ ...page, prefix: [owner], reverse: true })
})
