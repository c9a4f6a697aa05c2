/** Clients of Redis' protocol. */
import { drawPort, needTool } from "@distkv/harness"
import { expectText } from "../Project.ts"
import type { Rows } from "./Row.ts"

export const redis: Rows = {
  "redis-clients": {
    description: "Bull, BullMQ, NestJS, node-redis, Socket.IO, redis-cli, Python and others, under distkv/register",
    template: "redis",
    check: async (project) => {
      needTool("redis-cli", "apt-get install redis-tools python3-redis")
      const address = `127.0.0.1:${await drawPort()}`
      const variables = { DISTKV_REDIS: address, REDIS_URL: `redis://${address}` }
      const output = await project.run([process.execPath, "--import", "distkv/register", "clients.js"], variables)
      expectText("clients.js", output, "all clients work")
    }
  }
}
