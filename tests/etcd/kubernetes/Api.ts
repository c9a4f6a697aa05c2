/** Requests to an API server. */
import { createInterface } from "node:readline"
import { exchange, open, readBody, type Reply, type Request } from "../Http.ts"
import { expectSame } from "../Judge.ts"

/** The fields of objects, lists and statuses that the checks read. */
export interface Resource {
  readonly metadata: {
    readonly name: string
    readonly resourceVersion: string
    readonly labels?: Readonly<Record<string, string>>
    readonly continue?: string
    readonly remainingItemCount?: number
  }
  readonly items: ReadonlyArray<Resource>
  readonly data?: Readonly<Record<string, string>>
  readonly text?: string
  readonly code?: number
  readonly status?: { readonly phase?: string }
  readonly spec?: {
    readonly clusterIP?: string
    readonly containers?: ReadonlyArray<{ readonly image: string }>
    readonly holderIdentity?: string
    readonly nodeName?: string
    readonly renewTime?: string
  }
}

type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE"

export interface Watch {
  /** The events so far, such as `ADDED name=value` or `ERROR 410`, and then the end of the stream. */
  readonly seen: ReadonlyArray<string>
  readonly close: () => void
}

export class Api {
  readonly url: string
  readonly #ca: string
  readonly #token: string

  constructor(url: string, ca: string, token: string) {
    this.url = url
    this.#ca = ca
    this.#token = token
  }

  #makeRequest(method: Method, json?: object): Request {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json"
    const headers = { authorization: `Bearer ${this.#token}`, "content-type": type }
    return { method, ca: this.#ca, headers, body: json === undefined ? undefined : JSON.stringify(json) }
  }

  /** Returns the reply, whatever its status. */
  attempt(method: Method, path: string, json?: object): Promise<Reply> {
    return exchange(this.url + path, this.#makeRequest(method, json))
  }

  async expectStatus(status: number, method: Method, path: string, json?: object): Promise<void> {
    const reply = await this.attempt(method, path, json)
    if (reply.status !== status) expectSame(reply, { status })
  }

  readText(path: string): Promise<string> {
    return readBody(this.url + path, this.#makeRequest("GET"))
  }

  /** Throws unless the request succeeds. */
  async send(method: Method, path: string, json?: object): Promise<Resource> {
    return JSON.parse(await readBody(this.url + path, this.#makeRequest(method, json))) as Resource
  }

  get(path: string): Promise<Resource> {
    return this.send("GET", path)
  }

  async watch(path: string, since: string): Promise<Watch> {
    const url = `${this.url}${path}?watch=1&resourceVersion=${since}`
    const response = await open(url, { ...this.#makeRequest("GET"), limitMs: 900_000 })
    const seen: Array<string> = []
    createInterface(response)
      .on("line", (line) => {
        const { object, type } = JSON.parse(line) as { readonly object?: Resource; readonly type?: string }
        seen.push(object === undefined ? line : `${type} ${object.code ?? describeConfigMap(object)}`)
      })
      .on("error", (error: Error) => seen.push(error.message))
    return { seen, close: () => void response.destroy() }
  }
}

export const inNamespace = (namespace: string, kind: string, group = "/api/v1"): string =>
  `${group}/namespaces/${namespace}/${kind}`

export const configMap = (name: string, value: number | string, metadata: object = {}): object => ({
  metadata: { name, ...metadata },
  data: { v: String(value) }
})

export const describeConfigMap = ({ data, metadata }: Resource): string => `${metadata.name}=${data?.["v"]}`

/** The numbers from `first` on. */
export const countFrom = (first: number, length: number): ReadonlyArray<number> =>
  Array.from({ length }, (_, i) => first + i)
