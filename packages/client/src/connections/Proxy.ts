/** The proxy of `NODE_USE_ENV_PROXY=1` or `--use-env-proxy`. As with `fetch`, each connection is a tunnel. */
import type { HostPort } from "@distkv/core/internal/contract"
import type { Duplex } from "node:stream"
import { builtin, hasBuiltins } from "./Builtins.ts"

type Environment = Readonly<Record<string, string | undefined>>

const isInUse = (env: Environment, options: ReadonlyArray<string>): boolean =>
  env["NODE_USE_ENV_PROXY"] === "1" ||
  [...options, ...(env["NODE_OPTIONS"] ?? "").split(/\s+/)].includes("--use-env-proxy")

/** An entry of `no_proxy` matches the host itself, with or without its port, or a domain above it. */
const excepts = (entry: string, { host, hostname }: URL): boolean => {
  const name = entry.replace(/^\*?\./, "")
  return entry === "*" || name === host || name === hostname || hostname.endsWith(`.${name}`)
}

/** The URL of the proxy between this process and `endpoint`, if there is one. */
export const findProxy = (endpoint: string): string | undefined => {
  if (!hasBuiltins || !isInUse(process.env, process.execArgv)) return undefined
  const { env } = process
  const url = new URL(endpoint)
  const plain = env["http_proxy"] ?? env["HTTP_PROXY"]
  const proxy = url.protocol === "https:" ? env["https_proxy"] ?? env["HTTPS_PROXY"] ?? plain : plain
  const excepted = (env["no_proxy"] ?? env["NO_PROXY"] ?? "").toLowerCase().split(/[,\s]+/).filter(Boolean)
  return proxy === "" || excepted.some((entry) => excepts(entry, url)) ? undefined : proxy
}

/** Connects to a node through a proxy. */
export const openProxyTunnel = (proxy: string, { host, port }: HostPort, signal?: AbortSignal): Promise<Duplex> =>
  new Promise((resolve, reject) => {
    const url = new URL(proxy)
    const login = `${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`
    url.username = url.password = ""
    const path = `${host.includes(":") ? `[${host}]` : host}:${port}`
    const headers = {
      host: path,
      ...(login !== ":" && { "proxy-authorization": `Basic ${Buffer.from(login).toString("base64")}` })
    }
    const { request } = url.protocol === "https:" ? builtin("node:https") : builtin("node:http")
    // Without this, Node would check the proxy's certificate for the name in `Host`.
    const servername = builtin("node:net").isIP(url.hostname.replace(/^\[|\]$/g, "")) === 0 ? url.hostname : ""
    request(url, { method: "CONNECT", path, headers, servername, agent: false, signal })
      .on("connect", ({ statusCode }, socket) => {
        if (statusCode === 200) return resolve(socket.setNoDelay(true))
        socket.destroy()
        reject(new Error(`Proxy response (${statusCode}) to the request for a tunnel`))
      })
      .on("error", reject)
      .end()
  })
