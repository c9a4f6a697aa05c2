/**
 * The OpenAPI document. It follows from `DistKvApi`, and adds what that cannot express: parameters are text for the
 * router, but numbers and booleans for generated clients; replies have headers; `/v1/kv` stands for a range of entries,
 * but with `?key=` for a single one.
 */
import { DistKvApi } from "@distkv/client/api"
import { maxKeyBytes, maxTxnOperations } from "@distkv/core"
import { OpenApi } from "effect/http-api"
import type { Policy } from "../serving/Route.ts"
import type { Resource } from "./RouteTable.ts"

type Operation = OpenApi.OpenAPISpecOperation
type Parameter = OpenApi.OpenAPISpecParameter
type Response = OpenApi.OpenApiSpecResponse
type Headers = Record<string, OpenApi.OpenAPISpecHeader>

const bound = { type: "string", maxLength: maxKeyBytes }
const key = {
  type: "string",
  minLength: 1,
  maxLength: maxKeyBytes,
  description: `1 to ${maxKeyBytes} bytes of UTF-8. In a path, \`/\` is written as \`%2F\`.`
}
const revision = { type: "integer", minimum: 0, maximum: Number.MAX_SAFE_INTEGER }
const number = { type: "string", pattern: "^[1-9][0-9]{0,15}$" }

/** The schemas of parameters for clients, by name. */
const schemas: Readonly<Record<string, object>> = {
  key,
  prefix: bound,
  from: bound,
  to: bound,
  after: bound,
  limit: { type: "integer", minimum: 1, maximum: 10_000 },
  minRevision: revision,
  atRevision: revision,
  sinceRevision: { ...revision, minimum: 1 },
  session: number,
  sequence: number,
  timeout: {
    type: "string",
    pattern: "^[0-9]{1,9}(\\.[0-9]{1,9})?(ms|s|m)$",
    default: "5s",
    description: "The deadline of the whole call, like 250ms, 5s or 1m. Maximum: 60s."
  },
  "idempotency-key": {
    type: "string",
    pattern: "^[1-9][0-9]{0,15}:[1-9][0-9]{0,15}$",
    description: "`<session>:<number>`. A write that is sent again with the same key takes effect only once."
  }
}

/** Converts the texts `true` and `false` to booleans, of which some flags allow only `true`. */
const asFlag = (schema: object): object => {
  if (!("enum" in schema) || !Array.isArray(schema.enum) || !schema.enum.includes("true")) return schema
  return schema.enum.includes("false") ? { type: "boolean" } : { type: "boolean", enum: [true] }
}

const described = (parameter: Parameter): Parameter => ({
  ...parameter,
  schema: schemas[parameter.name] ?? asFlag(parameter.schema)
})

const header = (description: string, required = true): OpenApi.OpenAPISpecHeader => ({
  description,
  required,
  schema: { type: "string" }
})

const ofReply: Headers = {
  "Distkv-Revision": header("The revision of the result, or else the node's current revision.", false),
  "Distkv-Term": header("The node's current term.", false),
  "Distkv-Served-By": header("The node's id.", false),
  "Distkv-Cluster": header("The cluster's id.", false),
  "Distkv-Leader": header("The leader's id, if this node follows one or leads.", false)
}
const ofRead: Headers = { "Distkv-Consistency": header("The consistency of the read: linearizable, lease or stale.") }
const ofEntry: Headers = {
  ETag: header('`"<modRevision>"`, or `"<modRevision>-json"` for the entry as JSON.'),
  Vary: header("Accept"),
  "Distkv-Create-Revision": header("The revision at which the key was created."),
  "Distkv-Version": header("The number of writes to the key since it was created, including the creation."),
  "Distkv-Lease": header("The entry's lease, if it has one.", false)
}
const retry: Headers = { "Retry-After": header("How many seconds to wait before trying again.") }

const isEntryRead = (id: string): boolean => id === "entries.get" || id === "entries.head"

/** The headers of a reply. */
const headersOf = (id: string, status: number): Headers => ({
  ...(id.startsWith("operations.") && id !== "operations.readyz" ? {} : ofReply),
  ...(status === 429 || status === 503 ? retry : {}),
  ...(status < 400 && (isEntryRead(id) || id === "ranges.list") ? ofRead : {}),
  ...(status < 400 && isEntryRead(id) ? ofEntry : {}),
  ...(status === 404 && isEntryRead(id) ? { ...ofRead, Vary: header("Accept") } : {}),
  ...(status === 200 && id === "entries.set" ? { ETag: header('The tag of the new entry, `"<revision>"`.') } : {})
})

/** Allows additional fields, because a later version may add some. */
const opened = (schema: unknown): unknown => {
  if (Array.isArray(schema)) return schema.map(opened)
  if (typeof schema !== "object" || schema === null) return schema
  return Object.fromEntries(
    Object.entries(schema).flatMap(([name, part]) =>
      name === "additionalProperties" && part === false ? [] : [[name, opened(part)]]
    )
  )
}

const keyHeader: Parameter = { name: "idempotency-key", in: "header", required: false, schema: {} }

const withKey = (operation: Operation): Operation =>
  operation.parameters.some(({ name }) => name === keyHeader.name)
    ? operation
    : { ...operation, parameters: [...operation.parameters, keyHeader] }

const completed = (operation: Operation): Operation => ({
  ...operation,
  // Tools derive `Accept` from the content types of the replies, and ignore it as a parameter.
  parameters: operation.parameters.filter(({ name }) => name !== "accept").map(described),
  responses: Object.fromEntries(
    Object.entries(operation.responses).map(([status, response]) => [
      status,
      { ...(opened(response) as Response), headers: headersOf(operation.operationId, Number(status)) }
    ])
  )
})

/** The empty alternative is for rights that come from the connection. */
const secured = (operation: Operation, rights: Policy["rights"] = "admin"): Operation =>
  rights === "public" ? operation : {
    ...operation,
    security: [{ token: [rights] }, {}],
    description: `${operation.description ?? ""} Needs the role \`${rights}\`.`.trim()
  }

/** Converts a call under `/v1/kv/{key}` to the form `/v1/kv?key=`, which also works for the keys `.` and `..`. */
const byQuery = (operation: Operation): Operation => ({
  ...operation,
  operationId: `${operation.operationId}ByQuery`,
  parameters: operation.parameters.map((one): Parameter => one.in === "path" ? { ...one, in: "query" } : one)
})

/** Merges two replies with the same status. Only headers that both always have are required. */
const either = (one: Response | undefined, other: Response): Response => {
  if (one === undefined) return other
  const content = { ...other.content }
  for (const [type, media] of Object.entries(one.content ?? {})) {
    const also = content[type]
    const same = also === undefined || JSON.stringify(also.schema) === JSON.stringify(media.schema)
    content[type] = same ? media : { schema: { anyOf: [media.schema, also.schema] } }
  }
  const headers: Headers = {}
  for (const [name, value] of Object.entries({ ...other.headers, ...one.headers })) {
    const always = one.headers?.[name]?.required === true && other.headers?.[name]?.required === true
    headers[name] = { ...value, required: always }
  }
  return { ...one, content, headers }
}

/** Merges the call of a range with that of an entry, which has `key` in its query. */
const withEntry = (range: Operation, entry: Operation): Operation => {
  const named = byQuery(entry).parameters.map((one): Parameter => ({ ...one, required: false }))
  const responses = { ...range.responses }
  for (const [status, response] of Object.entries(entry.responses)) {
    responses[Number(status)] = either(responses[Number(status)], response)
  }
  const known = new Set(range.parameters.map(({ name }) => name))
  const content = { ...range.requestBody?.content, ...entry.requestBody?.content }
  return {
    ...range,
    ...(range.requestBody === undefined ? {} : { requestBody: { ...range.requestBody, content } }),
    parameters: [...range.parameters, ...named.filter(({ name }) => !known.has(name))],
    responses,
    description: `${range.description ?? ""} With \`key\`, the call is for that entry, as under \`/v1/kv/{key}\`.`
  }
}

/** The body of `POST /key`. */
const ofStrings = {
  type: "object",
  maxProperties: maxTxnOperations,
  propertyNames: { minLength: 1, maxLength: maxKeyBytes },
  additionalProperties: { type: "string" }
}

const methods = ["get", "head", "put", "post", "patch", "delete"] as const

/** Creates the document. */
export const openApiDocument = (resources: ReadonlyMap<string, Resource>): OpenApi.OpenAPISpec => {
  const document = OpenApi.fromApi(DistKvApi)
  // Relative to the document, so that a proxy can serve the node below a path.
  document.servers = [{ url: "." }]
  document.components.securitySchemes["token"] = { type: "http", scheme: "bearer", bearerFormat: "dkv_…" }
  for (const [path, item] of Object.entries(document.paths)) {
    const routes = resources.get(path.replaceAll(/\{(\w+)\}/g, ":$1"))?.routes
    for (const method of methods) {
      const operation = item[method]
      if (operation !== undefined) {
        const route = routes?.get(method.toUpperCase())
        item[method] = secured(completed(route?.isIdempotent === true ? withKey(operation) : operation), route?.rights)
      }
    }
  }
  const range = document.paths["/v1/kv"]
  const entry = document.paths["/v1/kv/{key}"]
  if (range?.get && range.delete && range.put && entry?.get && entry.head && entry.put && entry.delete) {
    const listed = range.get.responses[200]
    // The router does not serve this form, so it is not in `DistKvApi`.
    if (listed !== undefined) {
      listed.content = { ...listed.content, "application/x-ndjson": { schema: { type: "string" } } }
    }
    range.get = withEntry(range.get, entry.get)
    range.delete = withEntry(range.delete, entry.delete)
    range.head = byQuery(entry.head)
    range.put = withEntry(range.put, entry.put)
  }
  const strings = document.paths["/key"]?.post?.requestBody?.content["application/json"]
  if (strings !== undefined) strings.schema = ofStrings
  return document
}
