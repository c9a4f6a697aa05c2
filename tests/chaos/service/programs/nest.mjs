// A NestJS service with BullMQ and terminus, which knows nothing of distkv. Like all of its kind, it finishes its jobs
// at SIGTERM, and then sends itself that signal again. The decorators are called by hand, so that it needs no compiler.
import { BullModule, getQueueToken, Processor, WorkerHost } from "@nestjs/bullmq"
import { Controller, Dependencies, Get, Module, Param, Post } from "@nestjs/common"
import { NestFactory } from "@nestjs/core"
import { HealthCheckService, TerminusModule } from "@nestjs/terminus"
import { Redis } from "ioredis"
import { appendFileSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"

const { PORT, REDIS_URL } = process.env
const redis = new Redis(REDIS_URL)
const note = (event, id) => appendFileSync("jobs.log", `${event} ${id} ${PORT}\n`)

class Mails extends WorkerHost {
  async process({ id }) {
    note("start", id)
    await sleep(10_000)
    await redis.sadd("done", id)
    note("end", id)
  }
}
Processor("mails", { concurrency: 20 })(Mails)

class Api {
  constructor(health, mails) {
    Object.assign(this, { health, mails })
  }

  check() {
    return this.health.check([async () => ({ redis: { status: await redis.ping() === "PONG" ? "up" : "down" } })])
  }

  pid() {
    return String(process.pid)
  }

  async write(id) {
    await redis.sadd("written", id)
  }

  async add(id) {
    await this.mails.add("mail", {}, { jobId: id, removeOnComplete: true })
  }
}
const routes = { check: Get("health"), pid: Get("pid"), write: Post("writes/:id"), add: Post("jobs/:id") }
for (const [name, route] of Object.entries(routes)) {
  route(Api.prototype, name, Object.getOwnPropertyDescriptor(Api.prototype, name))
}
for (const name of ["write", "add"]) Param("id")(Api.prototype, name, 0)
Dependencies(HealthCheckService, getQueueToken("mails"))(Api)
Controller()(Api)

class App {}
Module({
  imports: [
    TerminusModule.forRoot({ gracefulShutdownTimeoutMs: 500 }),
    BullModule.forRoot({ connection: { url: REDIS_URL } }),
    BullModule.registerQueue({ name: "mails" })
  ],
  controllers: [Api],
  providers: [Mails]
})(App)

const app = await NestFactory.create(App, { logger: ["error", "warn"] })
await app.enableShutdownHooks().listen(Number(PORT), "127.0.0.1")
