/** The records and the HTTP routes of the tracker. How it finds records is up to its entry file. */
import { type Collection, type DistKv, DistKvError } from "distkv/promises"
import express, { type ErrorRequestHandler } from "express"
import { hash, randomUUID } from "node:crypto"
import { z } from "zod"

export const User = z.object({ email: z.email(), name: z.string().max(100) })
export const Issue = z.object({ title: z.string().max(200), owner: z.string().max(64), updatedAt: z.iso.datetime() })

const Query = z.object({
  owner: z.string(),
  from: z.coerce.date().optional(),
  to: z.coerce.date().optional(),
  limit: z.coerce.number().default(20),
  after: z.string().optional()
})

// An index compares what is stored, so an address is normalized when it comes in.
const Login = z.object({ email: z.email().toLowerCase() })
const SignUp = User.extend(Login.shape)
const Change = Issue.omit({ updatedAt: true })

interface Page {
  readonly entries: ReadonlyArray<{ readonly key: string; readonly value: z.infer<typeof Issue> }>
  readonly next?: string | undefined
}

interface Records {
  readonly issues: Collection<z.infer<typeof Issue>>
  /** False if the address is taken. */
  readonly addUser: (id: string, user: z.infer<typeof User>) => Promise<boolean>
  readonly findUserId: (email: string) => Promise<string | undefined>
  /** The latest issues come first. */
  readonly listIssues: (query: z.infer<typeof Query>) => Promise<Page>
}

/** Posts the mail to your provider at `MAIL_URL`, or else prints it. */
const sendToken = async (to: string, token: string): Promise<void> => {
  const [url, body] = [process.env.MAIL_URL, JSON.stringify({ to, token })]
  if (url === undefined) return console.log(body)
  const { ok, status } = await fetch(url, { method: "POST", headers: { "content-type": "application/json" }, body })
  if (!ok) throw new Error(`the mail provider answered with ${status}`)
}

const answerError: ErrorRequestHandler = (error, _, response, next) => {
  if (error instanceof z.ZodError) return response.status(400).json(z.prettifyError(error))
  if (!(error instanceof DistKvError)) return next(error)
  const status = error.code === "KeyNotFound" ? 404 : error.code === "InvalidRequest" ? 400 : 503
  return response.status(status).json(error.message)
}

export const serve = (kv: DistKv, { addUser, findUserId, issues, listIssues }: Records): void => {
  const sessions = kv.collection("sessions/", z.string())
  const app = express().use(express.json())

  app.post("/users", async ({ body }, response) => {
    const id = randomUUID()
    return await addUser(id, SignUp.parse(body)) ? response.status(201).json(id) : response.sendStatus(409)
  })
  app.post("/logins", async ({ body }, response) => {
    const [{ email }, token] = [Login.parse(body), randomUUID()]
    const id = await findUserId(email)
    if (id === undefined) return response.sendStatus(404)
    await sessions.set(hash("sha256", token), id, { ttl: "7d" })
    await sendToken(email, token)
    return response.sendStatus(202)
  })

  app.use(async ({ headers }, response, next) => {
    response.locals.user = await sessions.get(hash("sha256", headers.authorization?.replace("Bearer ", "") ?? ""))
    return response.locals.user === null ? response.sendStatus(401) : next()
  })

  const stamp = <A>(fields: A) => ({ ...fields, updatedAt: new Date().toISOString() })
  app.put("/issues/:id", async ({ body, params }, response) => {
    await issues.set(params.id, stamp(Change.parse({ owner: response.locals.user, ...body })))
    response.sendStatus(204)
  })
  app.patch("/issues/:id", async ({ body, params }, response) => {
    const change = stamp(Change.partial().parse(body))
    await issues.update(params.id, (issue) => Issue.parse({ ...issue, ...change }))
    response.sendStatus(204)
  })
  app.delete("/issues/:id", async ({ params }, response) => {
    await issues.delete(params.id)
    response.sendStatus(204)
  })
  app.get("/issues", async ({ query }, response) => {
    const { entries, next } = await listIssues(Query.parse({ owner: response.locals.user, ...query }))
    response.json({ issues: entries.map(({ key, value }) => ({ id: key, ...value })), next })
  })

  const server = app.use(answerError).listen(Number(process.env.PORT ?? 3000), process.env.HOST ?? "127.0.0.1")
  process.once("SIGTERM", () => server.close(() => void kv.close()))
}
