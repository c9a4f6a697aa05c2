/** The flags of `start` for TLS, the advertised URL, etcd's protocol and the limits of HTTP. */
import type { HostPort } from "@distkv/core"
import { SettingText } from "@distkv/core/internal"
import { Effect } from "effect"
import type { Command } from "effect/cli"
import { flawOfClientRole, flawOfExposure } from "../../http/listener/Exposure.ts"
import { etcdSettings, httpLimits } from "../../options/HttpSettings.ts"
import type { ServerOptions } from "../../options/ServerConfig.ts"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import { choice, orUndefined, settingFlags, toggle, valued } from "../Flags.ts"

export const listenerFlags = {
  certFile: orUndefined(
    valued("tls-cert", SettingText.file, "Serve HTTPS with this certificate chain, in PEM; reloaded when it changes")
  ),
  keyFile: orUndefined(valued("tls-key", SettingText.file, "The private key of --tls-cert, in PEM")),
  clientCaFile: orUndefined(valued(
    "tls-client-ca",
    SettingText.file,
    "Accept client certificates of these authorities; the common name selects the token of that name"
  )),
  clientRole: orUndefined(choice(
    "tls-client-role",
    ["read", "write", "admin"],
    "Give this role to each certificate of --tls-client-ca whose common name is not that of a token"
  )),
  insecureHttp: toggle("insecure-http", "Serve other machines without TLS, because a proxy terminates it"),
  insecureRedis: toggle(
    "insecure-redis",
    "With --redis: serve Redis' protocol without TLS, also to other machines; clients need a password"
  ),
  advertiseHttp: orUndefined(valued(
    "advertise-http",
    // The scheme of HOST:PORT depends on the other flags.
    {
      ...SettingText.httpAddress,
      parse: (text) => SettingText.httpAddress.parse(text) === undefined ? undefined : text.trim()
    },
    "The URL at which clients reach this node (default: from --http, or for all interfaces, from --advertise)"
  )),
  etcd: toggle("etcd", "Also serve etcd's v3 protocol, gRPC and JSON, on the HTTP port"),
  ...settingFlags(etcdSettings),
  httpLimits: settingFlags(httpLimits)
}

type ListenerOptions = Pick<
  ServerOptions,
  "tls" | "insecureHttp" | "insecureRedis" | "advertiseHttp" | "httpLimits" | "etcd" | "etcdProgressInterval"
>

/** The server's options from these flags. */
export const listenerOptions = Effect.fnUntraced(function*(
  { host }: HostPort,
  { certFile, clientCaFile, clientRole, keyFile, ...options }: Command.Command.Config.Infer<typeof listenerFlags>
): Effect.fn.Return<ListenerOptions, CommandFailed> {
  const tls = certFile === undefined || keyFile === undefined
    ? undefined
    : { certFile, keyFile, clientCaFile, clientRole }
  if (tls === undefined && certFile !== keyFile) return yield* misused("--tls-cert and --tls-key must be used together")
  if (tls === undefined && clientCaFile !== undefined) {
    return yield* misused("--tls-client-ca needs --tls-cert and --tls-key")
  }
  if (tls === undefined && clientRole !== undefined) return yield* misused(flawOfClientRole)
  const flaw = flawOfExposure({ host, tls, insecure: options.insecureHttp, advertise: options.advertiseHttp })
  return flaw === undefined ? { ...options, tls } : yield* misused(flaw)
})
