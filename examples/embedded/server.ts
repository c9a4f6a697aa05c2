import { ServerLayer, type ServerOptions } from "distkv/server"

export const server = (overrides?: Partial<ServerOptions>) =>
  ServerLayer.layer({ dataDir: "./data", peers: ["kv:12000"], expect: 3, secretFile: "./secret", ...overrides })
