import { open } from "distkv/promises"

export const kv = await open({ dataDir: "./data" })
