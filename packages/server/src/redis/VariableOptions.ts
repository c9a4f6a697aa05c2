/** The options of `open` for `distkv/register`. The variables mean what they mean to `distkv start`. */
import { InvalidRequest } from "@distkv/core"
import {
  backupSettings,
  defaultDataDir,
  limitSettings,
  nodeSettings,
  platformSettings,
  readSettings,
  replicaSettings,
  SettingText,
  startSettings
} from "@distkv/core/internal"
import { lmdbSettings } from "@distkv/storage-lmdb/internal"
import { sshSettings } from "@distkv/transport-ssh/internal"
import { Effect } from "effect"
import { redisSettings } from "./RedisSettings.ts"
import { passwordSettings } from "./UserPassword.ts"

const { address, directory, duration, file, hostPort, listOf, oneOf, text, toggle, wholeFrom } = SettingText

const ownOptions = {
  ...startSettings,
  ...replicaSettings,
  ...platformSettings,
  ...backupSettings,
  dataDir: { text: directory },
  shared: { text: toggle },
  bootstrap: { text: toggle },
  bootstrapIfNew: { text: toggle },
  join: { text: listOf(address) },
  secret: { text },
  secretFile: { text: file },
  backup: { text },
  raft: { text: hostPort },
  http: { text: hostPort },
  redis: { text: hostPort },
  insecureHttp: { text: toggle },
  insecureRedis: { text: toggle },
  advertiseHttp: { text },
  trustLoopback: { text: toggle },
  rateLimit: { text: wholeFrom(1) },
  operatorTokenFile: { text: file },
  shutdownTimeout: { text: duration },
  logLevel: { text: oneOf("debug", "info", "warn", "error", "none") }
}

const tlsOptions = {
  certFile: { text: file, name: "tlsCert" },
  keyFile: { text: file, name: "tlsKey" },
  clientCaFile: { text: file, name: "tlsClientCa" },
  clientRole: { text: oneOf("read", "write", "admin"), name: "tlsClientRole" }
}

/** The message about a wrong address quotes it, and it may be a URL with a password. */
const hideLogin = (message: string): string => message.replace(/ is ".*@/s, ' is "***@')

export const readVariableOptions: Effect.Effect<object, InvalidRequest> = Effect.gen(function*() {
  const { bootstrapIfNew, redis, secret, ...own } = yield* readSettings(ownOptions)
  const { http: _, ...node } = nodeSettings
  const tls = yield* readSettings(tlsOptions)
  const hasTls = Object.keys(tls).length > 0
  if (hasTls && (tls.certFile === undefined || tls.keyFile === undefined)) {
    return yield* new InvalidRequest({ message: "TLS needs both DISTKV_TLS_CERT and DISTKV_TLS_KEY" })
  }
  return {
    dataDir: defaultDataDir,
    ...own,
    ...(bootstrapIfNew === true && { bootstrap: true }),
    ...(own.secretFile === undefined && { secret }),
    ...(hasTls && { tls }),
    redis: { ...redis, ...yield* readSettings({ ...redisSettings, ...passwordSettings }) },
    settings: { ...yield* readSettings(node), limits: yield* readSettings(limitSettings, "limits") },
    transport: yield* readSettings(sshSettings),
    storage: yield* readSettings(lmdbSettings)
  }
}).pipe(Effect.catchTag("ConfigError", ({ cause: { message } }) => new InvalidRequest({ message: hideLogin(message) })))
