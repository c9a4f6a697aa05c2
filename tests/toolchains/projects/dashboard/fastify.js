import { open } from "distkv/promises"
import fastify from "fastify"

const kv = await open({ dataDir: "./data", shared: true })
const requireAdmin = (request, reply, done) =>
  request.headers.cookie === "user=admin" ? done() : void reply.code(401).send()
const app = fastify({ routerOptions: { ignoreTrailingSlash: true } })

const dashboard = kv.dashboard({ authorize: () => true })
app.all("/admin/jobs", { onRequest: requireAdmin }, (request, reply) => dashboard(request.raw, reply.hijack().raw))

await app.listen({ port: Number(process.env.PORT), host: "127.0.0.1" })
