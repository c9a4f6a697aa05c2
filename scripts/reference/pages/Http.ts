/** The page of HTTP routes, from the OpenAPI document that a node serves. */
import type { OpenApi } from "effect/http-api"
import { load } from "./Definitions.ts"
import { code, fence, page, table } from "./Markdown.ts"

interface JsonSchema {
  readonly $ref?: string
  readonly type?: string
  readonly enum?: ReadonlyArray<unknown>
  readonly anyOf?: ReadonlyArray<JsonSchema>
  readonly oneOf?: ReadonlyArray<JsonSchema>
  readonly items?: JsonSchema
  readonly properties?: Readonly<Record<string, JsonSchema>>
  readonly required?: ReadonlyArray<string>
  readonly description?: string
}

/** A schema in TypeScript's notation. `named` has the schemas that it may refer to. */
const formatType = (schema: JsonSchema, named: Readonly<Record<string, JsonSchema>>): string => {
  const format = (part: JsonSchema): string => formatType(part, named)
  if (schema.$ref !== undefined) return format(named[schema.$ref.split("/").at(-1)!]!)
  const choices = schema.enum?.map((value) => JSON.stringify(value)) ?? (schema.anyOf ?? schema.oneOf)?.map(format)
  if (choices !== undefined) return [...new Set(choices)].join(" | ")
  if (schema.items !== undefined) return `Array<${format(schema.items)}>`
  if (schema.properties === undefined) return schema.type ?? "unknown"
  const fields = Object.entries(schema.properties)
    .map(([name, field]) => `${name}${schema.required?.includes(name) === true ? "" : "?"}: ${format(field)}`)
  const line = `{ ${fields.join(", ")} }`
  return line.length <= 80 ? line : `{\n  ${fields.join(",\n").replaceAll("\n", "\n  ")}\n}`
}

export const renderHttp = async (): Promise<string> => {
  const { resources } = await load<{ resources: unknown }>("server/src/http/routes/RouteTable.ts")
  const { openApiDocument } = await load<{ openApiDocument: (resources: unknown) => OpenApi.OpenAPISpec }>(
    "server/src/http/routes/OpenApiDocument.ts"
  )
  const { components, info, paths } = openApiDocument(resources)
  const format = (schema: object): string => formatType(schema, components.schemas)
  const listBodies = (label: string, content: Record<string, { schema: object }> = {}): ReadonlyArray<string> =>
    Object.entries(content).map(([type, { schema }]) => `${label} (${type}): ${format(schema)}`)
  const routes = Object.entries(paths).flatMap(([path, item]) =>
    (Object.entries(item) as Array<[string, OpenApi.OpenAPISpecOperation]>)
      .map(([method, operation]) => ({ ...operation, title: `${method.toUpperCase()} ${path}` }))
  )
  const headers = new Map(
    routes.flatMap(({ responses }) => Object.values(responses)).flatMap((one) => Object.entries(one.headers ?? {}))
      .toReversed()
  )
  return page("HTTP API", [
    "This page lists the routes of a node's REST interface. A running node describes them at `/docs` and in " +
    "`/openapi.json`. See also the [examples with curl](../guides/command-line.md#read-and-write), " +
    "[authentication](../operations/authentication.md) and the [error codes](errors.md).",
    info.description ?? "",
    "In the JSON of the `/v1` routes, stored values are Base64, and revisions and lease ids are returned as strings.",
    ...routes.flatMap(({ description = "", parameters, requestBody, responses, summary, title }) => [
      `## ${title}`,
      summary === undefined ? description : `${summary}. ${description}`,
      table(
        ["parameter", "in", "type", "notes"],
        parameters.map((one) => [
          code(one.name),
          one.in,
          code(format(one.schema)),
          `${one.required ? "Required." : ""} ${one.description ?? (one.schema as JsonSchema).description ?? ""}`
        ])
      ),
      fence(
        "text",
        [
          ...listBodies("Request", requestBody?.content),
          ...Object.entries(responses).filter(([status]) => Number(status) < 300)
            .flatMap(([status, { content }]) => listBodies(`Response ${status}`, content))
        ].join("\n")
      ),
      `Statuses: ${Object.keys(responses).join(", ")}.`
    ]),
    "## Response headers",
    table(
      ["header", "meaning"],
      [...headers.keys()].sort().map((name) => [code(name), headers.get(name)?.description ?? ""])
    )
  ])
}
