/** The sixth release exported no new names, but added these fields. If one is missing, this does not compile. */
import type * as Core from "@distkv/core"
import type * as Server from "@distkv/server"

/** The optional operations that users' own transports may have. */
export type PortFields = [Core.Meetings["isDown"], Core.OpenTransport["level"]]

export type OptionFields = [
  Server.RedisOptions["password" | "passwordFile" | "outageTimeout" | "scriptTimeout" | "notifyKeyspaceEvents"],
  Server.NodeOptions["insecureRedis"],
  Server.ServerOptions["insecureRedis"]
]
