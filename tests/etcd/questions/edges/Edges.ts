/** The edges of the gRPC services. */
import type { Judge } from "../../Judge.ts"
import { defineQuestions } from "../Questions.ts"
import { defineList, type Message } from "./Caller.ts"
import { keyLists } from "./Keys.ts"
import { leaseLists } from "./Leases.ts"
import { txnLists } from "./Txns.ts"
import { watchLists } from "./Watches.ts"

/** Sizes, ids and hashes differ by nature, so only the names of the fields are compared. */
const cluster = defineList("cluster", async (caller) => {
  const requests: Readonly<Record<string, Message>> = {
    MemberList: {},
    Status: {},
    Alarm: { action: 0 },
    HashKV: {},
    Defragment: {},
    MoveLeader: { targetID: 1 },
    AuthEnable: {},
    AuthDisable: {},
    AuthStatus: {},
    Authenticate: { name: "root", password: "x" },
    UserList: {},
    RoleGet: { role: "none" },
    MemberRemove: { ID: 12 },
    MemberPromote: { ID: 12 }
  }
  for (const [method, request] of Object.entries(requests)) await caller.ask(method, method, request, Object.keys)
})

export const edges: Judge = defineQuestions("edges", "questions at the edges of the gRPC services, beside etcd", [
  ...keyLists,
  ...txnLists,
  ...leaseLists,
  ...watchLists,
  cluster
])
