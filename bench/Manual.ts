/** The runs behind the manual's page on performance. */
import { Violation } from "@distkv/harness"
import { chartedRows } from "./overload/Figures.ts"
import { findTools } from "./Tools.ts"
import { findPostgres } from "./workflows/Postgres.ts"

/** Each is the name of a section, followed by its arguments. */
export const manualRuns: ReadonlyArray<ReadonlyArray<string>> = [
  "ordinary --only distkv,threadless,redis --rows idle,sets,gets,stale,jobs,backlog,hits",
  "redis --only three,redis --rows get-follower,set-follower,sets-64,gets-64,sets-piped,gets-piped,job,backlog",
  "client --only client,etcd --rows writes,reads,locks",
  "peers --clients 64",
  "values",
  "etcd --rows put,get,fan-out,resume --clients 64",
  "workflows --rows workflows,queue",
  "failover --voters 3",
  "footprint --rows start",
  "growth --keys 3000000 --rounds 3",
  "indexes",
  "ttl",
  `overload --rows ${chartedRows.join(",")}`
].map((line) => line.split(" "))

/** A section skips a peer that is missing, which would leave gaps in the page. */
export const needAllPeers = (): void => {
  const { etcd, wrk } = findTools()
  if (!etcd || !wrk) throw new Violation("the manual's figures need etcd, Go and wrk: add --install")
  if (findPostgres() === undefined) {
    throw new Violation("the manual's figures need PostgreSQL: apt-get install postgresql")
  }
  if (process.getuid?.() !== 0) throw new Violation("the manual's figures need root, for the cgroups of overload")
}
