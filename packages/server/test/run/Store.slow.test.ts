/** The store, the variables and the errors of `distkv run`. */
import { drawPort, until } from "@distkv/harness"
import { once } from "node:events"
import { type AddressInfo, createServer } from "node:net"
import { describe, expect, it, onTestFinished } from "vitest"
import { isRunning, patienceMs, Project } from "./Project.ts"

const isLinux = process.platform === "linux"
const timeout = 4 * patienceMs

describe.runIf(isLinux)("a command", { timeout }, () => {
  it("has a store that lasts, and the standard output and inherited descriptors to itself", async () => {
    const project = new Project()
    const first = await project.run("distkv run --log-level none -- node redis.mjs INCR n")
    expect(first).toMatchObject({ status: 0, stdout: ":1\n" })
    expect(first.stderr).toMatch(/^\S+ INFO +node=\S+ single node in \.\/raft\n$/)
    const second = await project.run("distkv run -- sh -c 'node redis.mjs INCR n >&5' 5>&1 > /dev/null")
    expect(second).toMatchObject({ status: 0, stdout: ":2\n" })
  })

  it("gets all words after the first --, and no descriptor of the node", async () => {
    const { stdout } = await new Project().run(
      `distkv run -- sh -c 'echo "$@"; ls -l /proc/$$/fd' sh --help -- -h --json`
    )
    expect(stdout).toMatch(/^--help -- -h --json\n.* 2 -> /s)
    expect(stdout).not.toContain("raft")
  })

  it("gives run its status, also after a signal", async () => {
    const { stdout } = await new Project().run(
      "distkv run -- sh -c 'exit 42'; echo $?; distkv run -- sh -c 'kill -KILL $$'; echo $?"
    )
    expect(stdout).toBe("42\n137\n")
  })

  it.each([
    ["that a new node starts from", "--ephemeral", "distkv run --ephemeral --backup $B"],
    ["of a node with a volume", "", "distkv restore $B --data-dir raft >&2 && distkv run"]
  ])("that writes a key and ends at once has it in the bucket %s", async (_, flag, again) => {
    const { status, stderr, stdout } = await new Project().run(
      `B=file://$PWD/bucket; mkdir bucket && distkv run ${flag} --backup $B -- node redis.mjs SET greeting hello &&
       rm -r raft && ${again} -- node redis.mjs GET greeting`
    )
    expect({ status, stderr, stdout }).toMatchObject({ status: 0, stdout: "+OK\nhello\n" })
    expect(stderr).toMatch(/single node in \.\/raft, with the bucket file:/)
  })

  it.each([
    ["pipe", "mkfifo log; exec 2<> log;"],
    ["socket", ""]
  ])("has its Redis, and ends, while nobody reads the %s of the log", async (_, redirection) => {
    // The node logs each FLUSHALL that deletes a key.
    const command = "node redis.mjs SET a 1; timeout 1 yes >&2; node redis.mjs FLUSHALL; node redis.mjs PING; exit 4"
    const run = new Project().start(`${redirection} exec distkv run -- sh -c '${command}'`)
    run.child.stderr!.pause()
    expect(await run.ended()).toBe(4)
    expect(run.stdout).toBe("+OK\n+OK\n+PONG\n")
  })

  it("is stopped if the node fails, by force if it must", async () => {
    const project = new Project()
    // The node cannot write beyond this size of a file.
    const run = project.start("exec distkv run -- node service.mjs service 0 worker")
    const pids = [await run.awaitService(), await run.awaitService("worker")]
    await project.run(`prlimit --pid ${run.pid} --fsize=1 && distkv set a b --data-dir raft`)
    await run.awaitText(/service got SIGTERM/)
    expect(await run.ended()).toBe(1)
    expect(run.stderr).toMatch(/^distkv: the node has failed: /m)
    expect(run.stdout).not.toContain("counted")
    expect(pids.filter(isRunning)).toEqual([])
  })
})

describe.runIf(isLinux)("a start that fails", { timeout }, () => {
  it.each([
    ["distkv run", 2, /expected a command after --/],
    ["distkv run touch ran", 2, /expected a command after --/],
    ["distkv run -- no-such-program", 127, /^distkv: cannot run "no-such-program": not found\n$/],
    ["distkv run --etcd -- touch ran", 2, /--etcd needs --http/],
    ["distkv run --peers 127.0.0.1:1 -- touch ran", 2, /--peers needs a secret/],
    ["echo 'DISTKV_PEERS=${HOST}:1' > .env; distkv run -- touch ran", 2, /line 1 of \S+\.env: DISTKV_PEERS contains/],
    ["printf 'A=1\\nDISTKV_PEERS kv' > .env; distkv run -- touch ran", 2, /line 2 of \S+\.env: /],
    ["printf '\\n\\nDISTKV_HTTP=what' > .env; distkv run -- touch ran", 2, /line 3 of \S+\.env: Invalid value for/],
    ["echo DISTKV_START=what > .env; distkv run -- touch ran", 2, /line 1 of \S+\.env: .*DISTKV_START/s]
  ])("%s says why, and creates nothing", async (script, status, message) => {
    const project = new Project()
    const ended = await project.run(script)
    expect(ended.stderr).toMatch(message)
    expect([ended.status, project.has("ran"), project.has("raft")]).toEqual([status, false, false])
  })

  it("names a file that cannot be run, and closes the node", async () => {
    const project = new Project()
    const { status, stderr } = await project.run("touch plain; distkv run -- ./plain")
    expect(stderr).toMatch(/^distkv: cannot run ".\/plain": not executable \(EACCES\)\n$/m)
    expect([status, project.has("raft/operator.socket")]).toEqual([126, false])
  })

  it("names a port that is taken", async () => {
    const other = createServer().listen(0, "127.0.0.1")
    onTestFinished(() => void other.close())
    await once(other, "listening")
    const address = `127.0.0.1:${(other.address() as AddressInfo).port}`
    const project = new Project()
    const { status, stderr } = await project.run(`distkv run --redis ${address} -- touch ran`)
    expect(stderr).toMatch(new RegExp(`^distkv: cannot listen for Redis' clients on ${address} .*--redis`))
    expect([status, project.has("ran")]).toEqual([1, false])
  })

  it("names the process that has the directory to itself", async () => {
    const project = new Project()
    const node = project.start("exec distkv start --bootstrap --raft 127.0.0.1:0 --http 127.0.0.1:0")
    await node.awaitText(/^ready/m)
    const { status, stderr } = await project.run("distkv run -- touch ran")
    expect(stderr).toMatch(new RegExp(`${node.pid}.*It does not share the directory`))
    expect([status, project.has("ran")]).toEqual([1, false])
  })
})

describe.runIf(isLinux)("the variables", { timeout }, () => {
  const show = `distkv run -- sh -c 'echo "$REDIS_URL|$CACHE|$OTHER|$DISTKV_DATA_DIR"'`

  it("come from flags, the environment and .env, in that order, and the file is not passed on", async () => {
    const project = new Project({ ".env": "OTHER=${A}\nDISTKV_DATA_DIR=from-file\nDISTKV_REDIS=what\n" })
    const { stderr, stdout } = await project.run(show)
    expect(stdout).toMatch(/^redis:\/\/default:dkv_redis_\w+@127\.0\.0\.1:\d+\|\|\|\n$/)
    expect(stderr).toContain("single node in from-file")
    expect(project.has("from-file/uses.dotenv")).toBe(true)
    expect(stderr).not.toMatch(/dkv_redis|WARN/)
    const others = "export DISTKV_DATA_DIR=variable; distkv run -- true; distkv run --data-dir flag -- true"
    expect((await project.run(others)).stderr).toMatch(/single node in variable\n.*single node in flag\n/s)
  })

  it("get the password if they are URLs of the node", async () => {
    const port = await drawPort()
    const { stderr, stdout } = await new Project().run(show, {
      DISTKV_REDIS: `127.0.0.1:${port}`,
      REDIS_URL: `redis://localhost:${port}/2`,
      CACHE: `redis://:own@127.0.0.1:${port}`,
      OTHER: "redis://127.0.0.1:1"
    })
    expect(stdout.replace(/dkv_redis_\w+/, "PASSWORD")).toBe(
      `redis://default:PASSWORD@localhost:${port}/2|redis://:own@127.0.0.1:${port}|redis://127.0.0.1:1|\n`
    )
    expect(stderr.match(/WARN.*/g)).toEqual([expect.stringContaining("OTHER in the environment does not lead")])
  })

  it("keep a REDIS_URL that leads elsewhere, with a warning that shows no password", async () => {
    const elsewhere = "redis://:sesame@127.0.0.1:1"
    const fromEnvironment = await new Project().run(show, { REDIS_URL: elsewhere })
    expect(fromEnvironment.stdout).toBe(`${elsewhere}|||\n`)
    expect(fromEnvironment.stderr).toMatch(/WARN.*REDIS_URL in the environment does not lead to this node/)
    const fromFile = await new Project({ ".env": `REDIS_URL=${elsewhere}\nBROKER=${elsewhere}` }).run(show)
    expect(fromFile.stdout).toBe("|||\n")
    expect(fromFile.stderr).toMatch(/WARN.*REDIS_URL in \S+\.env does not lead to this node/)
    expect(fromFile.stderr).toMatch(/WARN.*BROKER in \S+\.env does not lead/)
    expect(fromEnvironment.stderr + fromFile.stderr).not.toContain("sesame")
  })

  it("can set a password, beside which REDIS_URL still works", async () => {
    const project = new Project({ ".env": "DISTKV_REDIS_PASSWORD=sesame" })
    const withPassword = (password: string) => `REDIS_URL=redis://:${password}@\${REDIS_URL#*@} node redis.mjs PING`
    const { stdout } = await project.run(
      `distkv run -- sh -c 'node redis.mjs PING; ${withPassword("sesame")}; ${withPassword("wrong")}'`
    )
    expect(stdout).toMatch(/^\+PONG\n\+PONG\n-NOAUTH/)
  })
})

describe.runIf(isLinux)("a second run in the directory", { timeout }, () => {
  it("uses the running node, unless its options contradict", async () => {
    const project = new Project()
    const first = project.start("exec distkv run --redis-policy allkeys-lru -- node service.mjs")
    await first.awaitService()
    const second = await project.run("distkv run -- node redis.mjs INCR count", { DISTKV_REDIS: undefined })
    expect(second).toMatchObject({ status: 0, stdout: ":1\n" })
    expect(second.stderr).toMatch(new RegExp(`single node in \\./raft, run by .*${first.pid}`))
    const third = await project.run("distkv run --redis-policy noeviction -- touch ran")
    expect(third.stderr).toMatch(/the options contradict .* runs with redis\.policy: "allkeys-lru"/)
    expect([third.status, project.has("ran")]).toEqual([2, false])
    project.finish("service")
    expect(await first.ended()).toBe(0)
    expect(first.stdout).toContain("service counted :2")
  })

  it.each(["ends", "is killed"])("takes the node over, with its options and URL, if the first %s", async (how) => {
    const project = new Project()
    const first = project.start("exec distkv run --redis-policy allkeys-lru -- node service.mjs first")
    await first.awaitService("first")
    await project.run("distkv run -- node redis.mjs SET count 10")
    const second = project.start("exec distkv run -- node service.mjs second")
    await second.awaitService("second")
    if (how === "ends") project.finish("first")
    else first.child.kill("SIGKILL")
    await second.awaitText(/this process has taken over: single node/)
    expect((await project.run("distkv run -- node redis.mjs CONFIG GET maxmemory-policy")).stdout).toBe("allkeys-lru\n")
    project.finish("second")
    expect(await second.ended()).toBe(0)
    expect(second.stdout).toContain(`second counted :${how === "ends" ? 12 : 11}`)
  })

  it("may start at the same time as the first", async () => {
    const project = new Project()
    const runs = ["a", "b", "c"].map((name) => project.start(`exec distkv run -- node service.mjs ${name}`))
    await Promise.all(runs.map((run) => run.awaitText(/runs as/)))
    const owners = runs.filter((run) => !run.stderr.includes("run by"))
    expect(owners).toHaveLength(1)
    project.finish(...["a", "b", "c"].filter((_, index) => runs[index] !== owners[0]))
    await until("two have ended", patienceMs, () => runs.filter(({ pid }) => isRunning(pid)).length === 1 || undefined)
    project.finish("a", "b", "c")
    expect(await Promise.all(runs.map((run) => run.ended()))).toEqual([0, 0, 0])
    expect(owners[0]!.stdout).toContain("counted :3")
  })
})
