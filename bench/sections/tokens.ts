/** What credentials cost: the same cluster, with and without a token in each request. */
import { encryption } from "@distkv/transport-ssh"
import { httpOf, type Servers, servers } from "../clusters/Servers.ts"
import { commonPrefix, type Contender, readsBy, writesBy } from "../Contender.ts"
import { wrk } from "../load/Wrk.ts"
import { reachedIn } from "../report/Targets.ts"
import { planOf } from "../Rounds.ts"
import { comparing } from "../Section.ts"

const createToken = async (cluster: Servers): Promise<string> => {
  const expiresAt = new Date(Date.now() + 86_400_000)
  const response = await fetch(`http://${cluster.addresses("leader")[0]}/v1/tokens`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ name: "bench", role: "write", prefixes: ["lock/", commonPrefix], expiresAt })
  })
  if (!response.ok) throw new Error(`the token could not be created: ${await response.text()}`)
  return (await response.json() as { readonly token: string }).token
}

const withToken = (cluster: Servers): Contender => {
  let token: Promise<string> | undefined
  return {
    name: "http, token",
    describe: "the same servers, wrk with a token that has two prefixes and an end date",
    clusters: [cluster],
    load: async (level, ms) =>
      wrk(cluster.addresses("leader"), "distkv", level, ms, await (token ??= createToken(cluster)))
  }
}

export const tokens = comparing("tokens", "Tokens", "HTTP with a token, beside HTTP without one", (site, options) => {
  const cluster = servers(site.folderOf("tokens"), { startFlags: ["--trust-loopback"] })
  const contenders = [httpOf(cluster, "leader"), withToken(cluster)]
  return {
    plan: planOf(options, { rounds: 7, seconds: 2 }),
    groups: (options.clients ?? [64]).flatMap((clients) => [
      { label: `${clients} writing`, level: writesBy(clients), contenders },
      { label: `${clients} reading`, level: readsBy(clients, "linearizable"), contenders }
    ]),
    filled: [cluster],
    rivalOf: () => "http",
    axis: "clients",
    conclude: (measurements) => ({ tables: [reachedIn("tokens", encryption, measurements)] }),
    notes: ["ratio: to requests without a token"]
  }
})
