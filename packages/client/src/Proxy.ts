/** Finds the proxy that `fetch` uses with `NODE_USE_ENV_PROXY=1` or `--use-env-proxy`, to name it in messages. */

type Environment = Readonly<Record<string, string | undefined>>

const isInUse = (env: Environment, options: ReadonlyArray<string>): boolean =>
  env["NODE_USE_ENV_PROXY"] === "1" ||
  [...options, ...(env["NODE_OPTIONS"] ?? "").split(/\s+/)].includes("--use-env-proxy")

/** An entry of `no_proxy` matches the host itself, with or without its port, or a domain above it. */
const excepts = (entry: string, { host, hostname }: URL): boolean => {
  const name = entry.replace(/^\*?\./, "")
  return entry === "*" || name === host || name === hostname || hostname.endsWith(`.${name}`)
}

/** The origin of the proxy between this process and `endpoint`, without credentials; null if there is none. */
export const proxyOf = (
  endpoint: string,
  env: Environment = process.env,
  options: ReadonlyArray<string> = process.execArgv
): string | null => {
  if (!isInUse(env, options) || endpoint.startsWith("ssh:")) return null
  const url = new URL(endpoint)
  const plain = env["http_proxy"] ?? env["HTTP_PROXY"]
  const proxy = url.protocol === "https:" ? env["https_proxy"] ?? env["HTTPS_PROXY"] ?? plain : plain
  const excepted = (env["no_proxy"] ?? env["NO_PROXY"] ?? "").toLowerCase().split(/[,\s]+/).filter(Boolean)
  if (proxy === undefined || proxy === "" || excepted.some((entry) => excepts(entry, url))) return null
  return URL.parse(proxy)?.origin ?? proxy
}
