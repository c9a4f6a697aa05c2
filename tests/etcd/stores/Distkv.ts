/** distkv's nodes, from this checkout. */
import { bundleProgram, programFile, spawnNode } from "@distkv/harness"
import { randomBytes } from "node:crypto"
import { existsSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { readBody } from "../Http.ts"
import { Mismatch } from "../Judge.ts"
import { type Member, type Plan, type Product, user } from "./Store.ts"

const secret = randomBytes(32).toString("base64url")

const callAsOperator = async <A>({ tls }: Plan, { dataDir, url }: Member, path: string, json?: object): Promise<A> => {
  const token = readFileSync(join(dataDir, "operator.token"), "utf8").trim()
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" }
  const post = json === undefined ? {} : { method: "POST", body: JSON.stringify(json) }
  return JSON.parse(await readBody(url + path, { ca: tls?.ca, headers, ...post })) as A
}

interface ClusterView {
  readonly leader: string | null
  readonly members: ReadonlyArray<{ readonly voter: boolean }>
}

/** etcd's tests expect an empty store at revision 1, and a cluster that replicas found begins at the clock. */
const chooseStart = (members: ReadonlyArray<Member>, dataDir: string): ReadonlyArray<string> => {
  const first = members[0]!
  if (existsSync(dataDir)) return []
  return dataDir === first.dataDir ? ["--bootstrap"] : ["--join", first.peer]
}

export const distkv: Product = {
  name: "distkv",
  install: async () => bundleProgram(),
  launch: ({ credentials, electionMs, members, progressMs, requestBytes, tls }, { address, dataDir, name, peer }) =>
    spawnNode({
      program: [process.execPath, programFile],
      dataDir,
      flags: [
        ...["--etcd", "--node-id", name, "--http", address, "--raft", peer],
        ...chooseStart(members, dataDir),
        ...electionMs === undefined
          ? []
          : ["--election-timeout", `${electionMs}ms`, "--heartbeat", `${electionMs / 10}ms`],
        ...tls === undefined ? [] : ["--tls-cert", tls.server.cert, "--tls-key", tls.server.key],
        ...tls !== undefined && credentials === "certificate" ? ["--tls-client-ca", tls.ca] : []
      ],
      env: {
        DISTKV_SECRET: secret,
        ...progressMs === undefined ? {} : { DISTKV_ETCD_PROGRESS_INTERVAL: `${progressMs}ms` },
        // etcd's limit also counts the key and the framing.
        ...requestBytes === undefined ? {} : { DISTKV_LIMITS_VALUE_BYTES: String(Math.max(1, requestBytes - 32)) }
      },
      // With an IPC channel, the program could not restart itself with its V8 options.
      ipc: false
    }).child,
  readRole: async (plan, member) => {
    const { leader, members } = await callAsOperator<ClusterView>(plan, member, "/v1/cluster")
    if (leader === null || members.filter(({ voter }) => voter).length < plan.size) {
      throw new Mismatch(`${member.name} knows no leader, or not all voters`)
    }
    return leader === member.name ? "leader" : "follower"
  },
  addUser: async (plan, leader) =>
    (await callAsOperator<{ readonly token: string }>(plan, leader, "/v1/tokens", { name: user, role: "write" })).token
}
