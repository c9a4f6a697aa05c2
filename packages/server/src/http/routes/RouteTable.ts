/**
 * The route table: the endpoints of `DistKvApi`, each with its row from `routes/`. `OPTIONS`, `Allow` and all refusals
 * before a handler runs follow from it.
 */
import { DistKvApi } from "@distkv/client/api"
import { Result } from "effect"
import { HttpApi, type HttpApiEndpoint } from "effect/http-api"
import { parseQuery, type RequestTarget } from "../protocol/RequestTarget.ts"
import {
  type DecodedRow,
  defaultBodyBytes,
  defaultJsonValues,
  type GroupName,
  type RawRow,
  type Route,
  type Rows
} from "../serving/Route.ts"
import { backup } from "./Backup.ts"
import { cluster } from "./Cluster.ts"
import { counters } from "./Counters.ts"
import { dashboard } from "./Dashboard.ts"
import { docs } from "./Docs.ts"
import { elections } from "./Elections.ts"
import { entries } from "./Entries.ts"
import { leases } from "./Leases.ts"
import { locks } from "./Locks.ts"
import { operations } from "./Operations.ts"
import { original, trailingSlash } from "./Original.ts"
import { ranges } from "./Ranges.ts"
import { sessions } from "./Sessions.ts"
import { tokens } from "./Tokens.ts"
import { txns } from "./Txns.ts"
import { watches } from "./Watches.ts"
import { workflows } from "./Workflows.ts"

/** The rows by group. If an endpoint of `DistKvApi` has no row, this is a type error. */
const rows: { readonly [Name in GroupName]: Rows<Name> } = {
  ranges,
  txns,
  counters,
  watches,
  sessions,
  leases,
  locks,
  elections,
  tokens,
  cluster,
  operations,
  entries,
  backup,
  original
}

export type AnyRow = RawRow | DecodedRow<never>

/** The row of an endpoint. */
export const rowOf = (group: string, endpoint: string): AnyRow => {
  const found = (rows as Readonly<Record<string, Readonly<Record<string, AnyRow>>>>)[group]?.[endpoint]
  if (found === undefined) throw new Error(`the endpoint ${group}.${endpoint} has no route`)
  return found
}

/** The routes of one path. */
export interface Resource {
  /** By method. */
  readonly routes: ReadonlyMap<string, Route>
  readonly isProbe: boolean
}

const routeOf = (row: AnyRow, endpoint?: HttpApiEndpoint.Top): Route => ({
  operation: row.operation,
  rights: row.rights,
  isProbe: row.probe === true,
  hasReserve: row.hasReserve === true,
  hasPreconditions: row.preconditions === true,
  isIdempotent: row.idempotent === true,
  isJson: row.anyContentType !== true && endpoint?.payload.has("application/json") === true,
  hasParameters: row.ownParameters === true || endpoint?.query !== undefined,
  maxBodyBytes: row.maxBodyBytes ?? defaultBodyBytes,
  maxJsonValues: row.anyContentType === true || endpoint?.payload.has("application/json") === true
    ? row.maxJsonValues ?? defaultJsonValues
    : null,
  calls: row.local === true ? "localCalls" : "serve" in row && endpoint !== undefined ? "lightCalls" : "otherCalls",
  serve: "serve" in row ? row.serve : undefined,
  lines: "lines" in row ? row.lines : undefined
})

/** Stands for the route of a request whose path or method has none. */
export const noRoute: Route = routeOf({ operation: null, rights: "read", local: true, serve: () => undefined })

const table = (() => {
  const resources = new Map<string, { readonly routes: Map<string, Route>; isProbe: boolean }>()
  const add = (method: string, path: string, route: Route) => {
    let resource = resources.get(path)
    if (resource === undefined) resources.set(path, resource = { routes: new Map(), isProbe: false })
    resource.routes.set(method, route)
    if (method === "GET") resource.routes.set("HEAD", route)
    if (route.isProbe) resource.isProbe = true
  }
  HttpApi.reflect(DistKvApi, {
    onGroup: () => undefined,
    onEndpoint: ({ endpoint, group }) =>
      add(endpoint.method, endpoint.path, routeOf(rowOf(group.identifier, endpoint.identifier), endpoint))
  })
  for (const [line, row] of Object.entries({ ...dashboard, ...workflows, ...docs(resources), ...trailingSlash })) {
    const [method = "", path = ""] = line.split(" ")
    add(method, path, routeOf(row))
  }
  const all = [...resources]
  const keyed = all.filter(([path]) => path.endsWith("/:key"))
  const patterns = all.filter(([path]) => path.includes("/:") && !path.endsWith("/:key"))
  return {
    exact: resources as ReadonlyMap<string, Resource>,
    /** A key is the rest of the path, slashes included. */
    keyed: keyed.map(([path, resource]) => ({ prefix: path.slice(0, -":key".length), resource })),
    /** Other parameters are one segment. Effect's router would take `;` or `#` for the beginning of the query. */
    patterns: patterns.map(([path, resource]) => ({
      pattern: new RegExp(`^${path.replaceAll(/:\w+/g, "[^/;#]+")}$`),
      resource
    }))
  }
})()

/** All resources, by their paths as `DistKvApi` writes them. */
export const resources: ReadonlyMap<string, Resource> = table.exact

const entry = table.exact.get("/v1/kv/:key")
const server: Resource = { routes: new Map(), isProbe: false }

const hasKey = (query: string): boolean => {
  const parsed = parseQuery(query)
  return Result.isSuccess(parsed) && parsed.success.has("key")
}

/** The resource that a request names, or undefined if there is none. Entries, the hot ones, are found first. */
export const resourceOf = ({ path, query }: RequestTarget): Resource | undefined => {
  for (const { prefix, resource } of table.keyed) {
    if (path.startsWith(prefix)) return path === prefix ? table.exact.get(path) ?? resource : resource
  }
  // `OPTIONS *` asks about the server as a whole (RFC 9112 §3.2.4). No other method applies to it.
  if (path === "*") return server
  // `/v1/kv?key=` names an entry too. Clients need it for the keys `.` and `..`, which they would resolve in a path.
  if (path === "/v1/kv" && query !== "" && hasKey(query)) return entry
  return table.exact.get(path) ?? table.patterns.find(({ pattern }) => pattern.test(path))?.resource
}

/** The methods of a resource, for `Allow`. */
export const methodsOf = ({ routes }: Resource): ReadonlyArray<string> => ["OPTIONS", ...routes.keys()]
