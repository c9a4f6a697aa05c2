/** One of three identical Express replicas, with logins, rate limits, a mail queue and a schedule. See README.md. */
import { rateLimitStore, sessionStore } from "distkv/adapters"
import { DistKvError, Op, open } from "distkv/promises"
import express, { type ErrorRequestHandler } from "express"
import { rateLimit } from "express-rate-limit"
import session from "express-session"
import { hash, timingSafeEqual } from "node:crypto"
import { setTimeout as sleep } from "node:timers/promises"
import { promisify } from "node:util"
import { z } from "zod"

declare module "express-session" {
  interface SessionData {
    user: string
  }
}

const env = z.object({
  PEERS: z.string(),
  SECRET: z.string(),
  COOKIE_SECRET: z.string().min(16),
  PASSWORD: z.string().min(1),
  REPORT_AT: z.string().default("* * * * *"),
  KEEP_SECONDS: z.coerce.number().default(86_400),
  DASHBOARD_PORT: z.coerce.number().optional(),
  HOST: z.string().default("127.0.0.1"),
  // These need to differ only between replicas on one machine.
  DATA_DIR: z.string().default("./data"),
  RAFT_PORT: z.coerce.number().optional(),
  PORT: z.coerce.number().default(3000)
}).parse(process.env)

const Login = z.object({ user: z.string().regex(/^\w{1,40}$/), password: z.string() })
const Mail = z.object({ to: z.email(), text: z.string() })
const Mails = z.array(z.object({ id: z.string().regex(/^[\w-]{1,64}$/), mail: Mail })).max(100)

// Replace these two with your user database and your mail provider. After a crash a job may run again, so give the
// provider the id as an idempotency key.
const isGenuine = ({ password }: z.infer<typeof Login>): boolean =>
  timingSafeEqual(hash("sha256", password, "buffer"), hash("sha256", env.PASSWORD, "buffer"))
const send = (_mail: z.infer<typeof Mail>, _id: string, signal: AbortSignal): Promise<void> =>
  sleep(20, undefined, { signal })

const kv = await open({
  dataDir: env.DATA_DIR,
  peers: env.PEERS.split(","),
  secret: env.SECRET,
  raft: env.RAFT_PORT === undefined ? undefined : { port: env.RAFT_PORT },
  http: env.DASHBOARD_PORT !== undefined && { port: env.DASHBOARD_PORT },
  thread: true // so a busy handler does not hold up the node
})

// The queue. It remembers ids, so a caller who got no answer can send the same mails again.
const keep = env.KEEP_SECONDS * 1000
const mails = kv.queue("mails", Mail, { attempts: 5, remember: keep })

const worker = mails.work(async ({ commit, data, id, signal }) => {
  await send(data, id, signal)
  commit(Op.set(`sent/${id}`, data.to, { ttl: keep }), Op.increment("total")) // exactly once, with the completion
}, { concurrency: 16, timeout: "1m", leaseTtl: "10s" })

// The schedule. All replicas declare it, and one of them runs each instant.
const schedule = kv.cron("report", env.REPORT_AT, async ({ commit, scheduledAt, signal }) => {
  const sent = (await kv.get("total", { signal }))?.json() ?? 0
  commit(Op.set("report", JSON.stringify({ scheduledAt, sent })))
}, { attempts: 5, leaseTtl: "10s" })

// Sessions and limits, which hold on whichever replica a request arrives.
const app = express().use(express.json())
app.get("/health", (_, response) => response.json("ok"))
app.use(session({
  store: sessionStore(kv, session),
  secret: env.COOKIE_SECRET,
  resave: false,
  saveUninitialized: false,
  cookie: { maxAge: 7 * 86_400_000, sameSite: "strict", secure: "auto" }
}))

const limitLogins = rateLimit({
  limit: 10,
  keyGenerator: ({ body }) => Login.parse(body).user,
  store: rateLimitStore(kv, { prefix: "limit/logins/" })
})

app.post("/login", limitLogins, async (request, response) => {
  const login = Login.parse(request.body)
  if (!isGenuine(login)) return response.status(401).json("wrong user or password")
  await promisify(request.session.regenerate.bind(request.session))()
  request.session.user = login.user
  await promisify(request.session.save.bind(request.session))() // so success is only reported for a stored session
  return response.json(login.user)
})

app.use(({ session }, response, next) => session.user === undefined ? response.status(401).json("log in") : next())
app.use(
  rateLimit({
    limit: 600,
    keyGenerator: ({ session }) => session.user!,
    store: rateLimitStore(kv, { whenUnavailable: "count" })
  })
)

app.post("/mails", async ({ body, session }, response) => {
  const jobs = Mails.parse(body).map(({ id, mail }) => ({ id: `${session.user}-${id}`, data: mail }))
  response.status(202).json(await mails.addMany(jobs))
})
app.get("/mails/:id", async ({ params, session }, response) => {
  response.json({ sent: await kv.get(`sent/${session.user}-${params.id}`) !== null })
})
app.get("/report", async (_, response) => response.json((await kv.get("report"))?.json() ?? null))
app.post("/logout", async ({ session }, response) => {
  await promisify(session.destroy.bind(session))()
  response.json("bye")
})

const answerError: ErrorRequestHandler = (error, _, response, next) => {
  if (error instanceof z.ZodError) return response.status(400).json(z.prettifyError(error))
  if (response.headersSent || !(error instanceof DistKvError)) return next(error)
  return response.status(error.code === "InvalidRequest" ? 400 : 503).json(error.message)
}
const server = app.use(answerError).listen(env.PORT, env.HOST, (error) => {
  if (error) throw error
  console.log(`listening on port ${env.PORT}`)
})

const shutDown = async (): Promise<void> => {
  server.maxRequestsPerSocket = 1 // or a busy connection would keep the server open
  const jobsEnded = [worker, schedule].map((one) => one.close({ timeout: "20s" }))
  await Promise.all([new Promise((resolve) => server.close(resolve)), ...jobsEnded])
  await kv.close()
}
for (const name of ["SIGTERM", "SIGINT"]) process.once(name, () => void shutDown())

await kv.stopped() // It rejects if the disk fails. That ends the process, so that its supervisor can restart it.
