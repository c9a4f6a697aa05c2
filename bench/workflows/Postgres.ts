/** A PostgreSQL server on loopback, with its default durability. */
import { atExit, drawPort, end, pidOf, readOutput, spawnChild, until, Violation } from "@distkv/harness"
import { type ChildProcess, execFileSync } from "node:child_process"
import { randomUUID } from "node:crypto"
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { defaultLimitMs } from "../clusters/Limits.ts"

export interface Login {
  readonly port: number
  readonly password: string
}

export interface Postgres {
  readonly version: string
  readonly login: Login
  readonly stop: () => Promise<void>
}

const debianFolder = "/usr/lib/postgresql"

/** The folder of the newest of Debian's servers. */
export const findPostgres = (): string | undefined =>
  (existsSync(debianFolder) ? readdirSync(debianFolder) : []).toSorted((a, b) => Number(b) - Number(a))
    .map((version) => join(debianFolder, version, "bin")).find((folder) => existsSync(join(folder, "postgres")))

/** The server refuses to run as root. Debian's package creates the user `postgres`. */
const chooseUser = (): { readonly uid: number; readonly gid: number } | undefined => {
  const readId = (flag: string) => Number(execFileSync("id", [flag, "postgres"], { encoding: "utf8" }))
  return process.getuid?.() === 0 ? { uid: readId("-u"), gid: readId("-g") } : undefined
}

const waitUntilReady = (programs: string, server: ChildProcess, port: number, readLog: () => string) =>
  until("PostgreSQL accepts connections", defaultLimitMs, () => {
    if (server.exitCode !== null) throw new Violation(`PostgreSQL has ended: ${readLog()}`)
    return readOutput([join(programs, "pg_isready"), "-h", "127.0.0.1", "-p", String(port)])
  }, 100)

/** Its data is in a new folder below `parent`. */
export const startPostgres = async (programs: string, parent: string): Promise<Postgres> => {
  const folder = mkdtempSync(join(parent, "distkv-bench-postgres-"))
  const remove = atExit(() => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }))
  const [data, passwordFile, password] = [join(folder, "data"), join(folder, "password"), randomUUID()]
  const user = chooseUser()
  writeFileSync(passwordFile, password)
  if (user !== undefined) { for (const path of [folder, passwordFile]) chownSync(path, user.uid, user.gid) }
  const options = { ...user, cwd: folder }
  const access = ["--username=postgres", "--auth=scram-sha-256", `--pwfile=${passwordFile}`]
  await readOutput([join(programs, "initdb"), "--no-sync", "--locale=C", "--encoding=UTF8", ...access, data], options)
  const port = await drawPort()
  const server = spawnChild([join(programs, "postgres"), "-D", data, "-h", "127.0.0.1", "-p", String(port), "-k", ""], {
    ...options,
    stdio: ["ignore", "ignore", "pipe"]
  })
  pidOf(server)
  let log = ""
  server.stderr?.setEncoding("utf8").on("data", (text: string) => log = (log + text).slice(-2000))
  await waitUntilReady(programs, server, port, () => log)
  return {
    version: (await readOutput([join(programs, "postgres"), "--version"])).replace(/^\D*|\s.*/gs, ""),
    login: { port, password },
    stop: async () => {
      await end(server, "SIGQUIT")
      remove()
    }
  }
}
