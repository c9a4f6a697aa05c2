/** The service's users, behind a load balancer that repeats a failed request at the next replica. */
import { until, Violation } from "@distkv/harness"
import { keepMs, password, type Replica } from "./Replicas.ts"

interface Answer {
  readonly status: number
  readonly cookie: string
  readonly tries: number
}

/** The example's limit of logins in a minute. */
const loginLimit = 10

export class Users {
  readonly counts = { "requests": 0, "repeated requests": 0, "logins": 0 }
  /** A login whose answer was lost may have left a session that nobody can end. */
  lostLogins = 0
  readonly #replicas: ReadonlyArray<Replica>

  constructor(replicas: ReadonlyArray<Replica>) {
    this.#replicas = replicas
  }

  /** Returns the cookie of a new user. */
  async logIn(): Promise<string> {
    const { cookie, tries } = await this.#post("/login", "", () => ({ user: `u${this.counts.requests}`, password }), [
      200
    ])
    this.counts.logins++
    this.lostLogins += tries - 1
    return cookie
  }

  /** Also checks that the session has lasted until now, and no longer. */
  async logOut(cookie: string): Promise<void> {
    await this.addMails(cookie, [])
    await this.#post("/logout", cookie, () => ({}), [200, 401])
    await this.#post("/mails", cookie, () => [], [401])
  }

  async addMails(cookie: string, numbers: ReadonlyArray<number>): Promise<void> {
    const mails = numbers.map((n) => ({
      id: String(n),
      mail: { to: `to${n}@example.com`, text: "Hello. ".repeat(20) }
    }))
    await this.#post("/mails", cookie, () => mails, [202])
  }

  /** A user who mistypes the password has one limit at all replicas together. */
  async checkLimit(): Promise<void> {
    const mistype = () => this.#post("/login", "", () => ({ user: "forgetful", password: "" }), [401, 429])
    const answers = await Promise.all(Array.from({ length: 2 * loginLimit }, mistype))
    const allowed = answers.filter(({ status }) => status === 401).length
    const repeated = answers.reduce((sum, { tries }) => sum + tries - 1, 0)
    if (allowed > loginLimit || allowed < loginLimit - repeated) {
      throw new Violation(`${allowed} logins were tried under a limit of ${loginLimit}`)
    }
  }

  /** It gives up before the service may forget an id, since a repetition would then rightly be a new job. */
  #post(path: string, cookie: string, makeBody: () => unknown, expected: ReadonlyArray<number>): Promise<Answer> {
    let tries = 0
    return until(`an answer to ${path}`, keepMs - 10_000, async () => {
      const replica = this.#replicas[this.counts.requests++ % this.#replicas.length]!
      replica.checkAlive()
      if (tries++ > 0) this.counts["repeated requests"]++
      const response = await fetch(replica.url + path, {
        method: "POST",
        headers: { "content-type": "application/json", cookie },
        body: JSON.stringify(makeBody()),
        signal: AbortSignal.timeout(20_000)
      })
      const { headers, status } = response
      const told = `${replica.name} answers ${path} with ${status} instead of ${expected.join(" or ")}: ${await response
        .text()}`
      if (expected.includes(status)) return { status, tries, cookie: headers.get("set-cookie")?.split(";")[0] ?? "" }
      throw status === 503 ? new Error(told) : new Violation(status === 401 ? `a session is lost: ${told}` : told)
    })
  }
}
