/** Who gets the signals of `distkv run`, and how long its Redis serves. */
import { until } from "@distkv/harness"
import { spawnSync } from "node:child_process"
import { describe, expect, it } from "vitest"
import { hasOwnPids, isRunning, listChildren, patienceMs, Project, type Started } from "./Project.ts"

const isLinux = process.platform === "linux"
const hasTerminals = isLinux && spawnSync("script", ["--version"]).status === 0
const timeout = 4 * patienceMs

const manifest = (scripts: object) => ({ "package.json": JSON.stringify({ scripts }) })
const awaitEnd = (pid: number) => until(`${pid} ends`, patienceMs, () => isRunning(pid) ? undefined : true)

/** `run` relays signals in order. So once a later one has arrived, so has any surplus copy of an earlier one. */
const settle = async (run: Started, pid: number = run.pid): Promise<void> => {
  process.kill(pid, "SIGUSR2")
  await run.awaitText(/service got SIGUSR2/)
}

describe.runIf(isLinux)("a stop signal", { timeout }, () => {
  it.each([
    ["the command", "node service.mjs service 7", 7],
    ["the program below npm", "npm start", 7],
    ["the program below two npms", "npm run outer", 7],
    ["the program below node --run, which has its own status", "node --run start", 1],
    ["the program below a shell with one command", "sh -c 'node service.mjs service 7 2>&1'", 7],
    ["the program below a script, which goes no further", "./start.sh", 143]
  ])("reaches %s once, and Redis serves until that has ended", async (_, command, status) => {
    const project = new Project({
      ...manifest({ start: "node service.mjs service 7", outer: "npm start" }),
      "start.sh": "#!/bin/sh\nnode service.mjs\ntouch went-on\n"
    })
    const run = project.start(`exec distkv run -- ${command}`)
    await run.awaitService()
    run.child.kill("SIGTERM")
    await run.awaitText(/service got SIGTERM/)
    await settle(run)
    project.finish("service")
    expect(await run.ended()).toBe(status)
    expect(run.signals).toEqual(["service got SIGTERM", "service got SIGUSR2"])
    expect(run.stdout).toContain("service counted :1")
    expect(project.has("went-on")).toBe(false)
  })

  it("is left to a script that passes it on itself", async () => {
    const script = "#!/bin/bash\ncd .\ntrap 'kill -HUP $pid' TERM\nnode service.mjs &\npid=$!\nwait\nwait $pid\n"
    const project = new Project({ "start.sh": script })
    const run = project.start("exec distkv run -- ./start.sh")
    await run.awaitService()
    run.child.kill("SIGTERM")
    await run.awaitText(/service got SIGHUP/)
    project.finish("service")
    expect(await run.ended()).toBe(0)
    expect(run.signals).toEqual(["service got SIGHUP"])
  })

  it.each([
    ["passes it on, and ends at once", "sh", "trap 'kill $!' TERM; node service.mjs & wait"],
    ["passes it on with a program", "bash", `trap 'sh -c "kill $!"' TERM; node service.mjs & wait`],
    ["passes it on later", "sh", "trap 'sleep 0.5; kill $!; wait' TERM; node service.mjs & wait"],
    [
      "passes it on to another trap",
      "bash",
      "trap 'kill $!' TERM; (trap 'kill $!' TERM; node service.mjs & wait) & wait"
    ],
    ["passes it on with job control", "bash", "set -m; trap 'kill $!; wait' TERM; node service.mjs & wait"],
    ...["sh", "bash"].map((shell) => [
      `of ${shell} passes it on after a sleep`,
      shell,
      "trap 'kill $!; wait; exit' TERM; node service.mjs &\nwhile true; do sleep 100; done"
    ]),
    ["cannot run behind timeout", "bash", "trap 'rm -f lock' EXIT TERM; timeout 1h node service.mjs; true"],
    ["only ends the script", "sh", "trap exit TERM; node service.mjs & wait"],
    ["cannot run yet", "bash", "sleep 500 & trap 'kill $!; wait' TERM; node service.mjs < /dev/null; true"],
    ["is for the script's end", "bash", "sleep 500 & trap 'kill $!; wait' EXIT; node service.mjs; true"]
  ])("reaches the service once, and lets it finish, if a trap %s", async (_, shell, script) => {
    const project = new Project({ "start.sh": script })
    const run = project.start(`exec distkv run -- ${shell} start.sh`)
    await run.awaitService()
    run.child.kill("SIGTERM")
    await run.awaitText(/service got SIGTERM/)
    await settle(run)
    project.finish("service")
    await run.ended()
    expect(run.signals).toEqual(["service got SIGTERM", "service got SIGUSR2"])
    expect(run.stdout).toContain("service counted :1")
    expect(run.stderr).not.toMatch(/are stopped: .*node/)
  })

  it.each(["sh", "bash"])("reaches all jobs once if a trap of %s only waits for them", async (shell) => {
    const project = new Project({
      "start.sh": "trap 'echo stopping; wait' TERM; node service.mjs worker & node service.mjs & wait"
    })
    const run = project.start(`exec distkv run -- ${shell} start.sh`)
    const [, worker] = await Promise.all([run.awaitService(), run.awaitService("worker")])
    run.child.kill("SIGTERM")
    await Promise.all([run.awaitText(/service got SIGTERM/), run.awaitText(/worker got SIGTERM/)])
    await settle(run)
    process.kill(worker, "SIGHUP")
    await run.awaitText(/worker got SIGHUP/)
    for (const name of ["service", "worker"]) project.finish(name)
    await run.ended()
    expect(run.signals.filter((line) => line.endsWith("SIGTERM"))).toHaveLength(2)
    expect(run.stdout).toContain("counted :2")
  })

  it("leaves the order to a trap that stops one job after the other", async () => {
    const project = new Project({
      "start.sh": "trap 'kill %1; wait %1; kill %2; wait' TERM; node service.mjs & node service.mjs proxy & wait"
    })
    const run = project.start("exec distkv run -- bash start.sh")
    const [, proxy] = await Promise.all([run.awaitService(), run.awaitService("proxy")])
    run.child.kill("SIGTERM")
    await run.awaitText(/service got SIGTERM/)
    process.kill(proxy, "SIGHUP")
    await run.awaitText(/proxy got SIGHUP/)
    project.finish("service")
    await run.awaitText(/proxy got SIGTERM/)
    project.finish("proxy")
    await run.ended()
    expect(run.stdout).toMatch(/service counted.*proxy got SIGTERM/s)
    expect(run.signals).toHaveLength(3)
  })

  it("lets a trap make the service quiet first", async () => {
    const project = new Project({ "start.sh": "trap 'kill -TSTP $!; wait' TERM; node service.mjs & wait" })
    const run = project.start("exec distkv run -- sh start.sh")
    await run.awaitService()
    run.child.kill("SIGTERM")
    await run.awaitText(/service got SIGTSTP/)
    await settle(run)
    expect(run.signals).toEqual(["service got SIGTSTP", "service got SIGUSR2"])
  })

  it("lets a slow reader take the last lines", async () => {
    const project = new Project({
      "start.sh": `exec > >(while read -r x; do sleep 0.2; echo "$x"; done); node service.mjs`
    })
    const run = project.start("exec distkv run -- bash start.sh")
    await run.awaitService()
    run.child.kill("SIGTERM")
    await run.awaitText(/service got SIGTERM/)
    project.finish("service")
    await run.ended()
    expect(run.stdout).toContain("service counted :1")
  })

  it("reaches the script with which npm goes on after it", async () => {
    const project = new Project(manifest({ prestart: "node service.mjs migration", start: "node service.mjs" }))
    const run = project.start("exec distkv run -- npm start")
    await run.awaitService("migration")
    run.child.kill("SIGTERM")
    await run.awaitText(/migration got SIGTERM/)
    project.finish("migration")
    // The service may get it before it has a listener.
    await Promise.any([run.awaitText(/service got SIGTERM/), run.ended()])
    project.finish("service")
    expect([0, 143]).toContain(await run.ended())
  })

  it("spares the workers of a pool, until their master has ended", async () => {
    const project = new Project(manifest({ start: "node service.mjs service 5 worker" }))
    const run = project.start("exec distkv run -- npm start")
    const worker = await run.awaitService("worker")
    run.child.kill("SIGTERM")
    await run.awaitText(/service got SIGTERM/)
    await settle(run)
    expect(run.signals).toEqual(["service got SIGTERM", "service got SIGUSR2"])
    project.finish("service")
    await run.awaitText(new RegExp(`its other processes are stopped: node \\(pid ${worker}\\)`))
    await run.awaitText(/worker got SIGTERM/)
    project.finish("worker")
    expect(await run.ended()).toBe(5)
    expect(run.stdout).toContain("worker counted :2")
  })

  it("is not repeated if the whole group has got it", async () => {
    const project = new Project()
    const run = project.start("exec distkv run -- node service.mjs")
    await run.awaitService()
    process.kill(-run.pid, "SIGTERM")
    await run.awaitText(/service got SIGTERM/)
    await settle(run)
    expect(run.signals).toEqual(["service got SIGTERM", "service got SIGUSR2"])
    // One for `run` alone is passed on again.
    run.child.kill("SIGINT")
    await run.awaitText(/service got SIGINT/)
    project.finish("service")
    expect(await run.ended()).toBe(0)
  })

  it("ends a start that waits for other replicas, and the command never runs", async () => {
    const project = new Project()
    const run = project.start(
      "DISTKV_SECRET=$(distkv secret) exec distkv run --raft 127.0.0.1:0 --peers 127.0.0.1:1 -- touch ran"
    )
    await run.awaitText(/replica of 127.0.0.1:1 in .\/raft/)
    for (const signal of ["SIGTSTP", "SIGTTIN", "SIGWINCH", "SIGUSR2", "SIGALRM"] as const) run.child.kill(signal)
    await run.awaitText(/waiting for the store/)
    run.child.kill("SIGTERM")
    expect(await run.ended()).toBe(143)
    expect(project.has("ran")).toBe(false)
  })
})

describe.runIf(isLinux)("the command's children", { timeout }, () => {
  it("have Redis in another session after their parent has ended, and get a signal to the group", async () => {
    const project = new Project()
    const run = project.start("exec distkv run -- sh -c 'setsid node service.mjs &'")
    await run.awaitService()
    await run.awaitText(/Redis serves until its children have/)
    process.kill(-run.pid, "SIGINT")
    await run.awaitText(/service got SIGINT/)
    project.finish("service")
    expect(await run.ended()).toBe(0)
    expect(run.stdout).toContain("service counted :1")
  })

  it("get no signal that is meant for the service, and are killed if they outlast its crash", async () => {
    const project = new Project({
      "start.sh": "(setsid node service.mjs daemon &); node service.mjs helper & node service.mjs"
    })
    const run = project.start("exec distkv run -- sh start.sh < /dev/null")
    const [service = 0, ...others] = await Promise.all(
      ["service", "daemon", "helper"].map((name) => run.awaitService(name))
    )
    await settle(run)
    process.kill(service, "SIGKILL")
    expect(await run.ended()).toBe(137)
    expect(run.signals.toSorted()).toEqual(["daemon got SIGTERM", "helper got SIGTERM", "service got SIGUSR2"])
    expect(others.filter(isRunning)).toEqual([])
  })

  it("do not include those that run has inherited from a shell", async () => {
    const { status, stdout } = await new Project().run("exec > >(cat); exec distkv run -- node redis.mjs PING")
    expect([status, stdout]).toEqual([0, "+PONG\n"])
  })

  it("end with a run that is killed", async () => {
    const project = new Project(
      manifest({ start: "setsid node service.mjs daemon & node service.mjs service 0 worker" })
    )
    const run = project.start("exec distkv run -- npm start")
    const pids = await Promise.all(["daemon", "service", "worker"].map((name) => run.awaitService(name)))
    run.child.kill("SIGKILL")
    await run.awaitText(/distkv run has died, so its command was killed/)
    await Promise.all(pids.map(awaitEnd))
    expect(await run.ended()).toBe("SIGKILL")
  })
})

describe.runIf(hasOwnPids)("as process 1", { timeout }, () => {
  it("run removes ended orphans, passes the stop signal on, and reports the command's status", async () => {
    const project = new Project(manifest({ start: "node service.mjs service 7" }))
    const run = project.start(
      "exec unshare -rpf --mount-proc --kill-child distkv run -- sh -c '(node service.mjs orphan &); exec npm start'"
    )
    await Promise.all([run.awaitService(), run.awaitService("orphan")])
    const [first = 0] = listChildren(run.pid)
    const before = listChildren(first).length
    project.finish("orphan")
    await until("the orphan is removed", patienceMs, () => listChildren(first).length === before - 1 || undefined)
    process.kill(first, "SIGTERM")
    await run.awaitText(/service got SIGTERM/)
    project.finish("service")
    expect(await run.ended()).toBe(7)
    expect(run.stdout).toContain("service counted :2")
  })
})

describe.runIf(hasTerminals)("on a terminal", { timeout }, () => {
  const onTerminal = (project: Project, script: string): Started => {
    project.write({ "typed.sh": script })
    return project.start("exec script --quiet --return --command 'exec bash typed.sh' /dev/null", { SHELL: "/bin/sh" })
  }

  it("the command reads its input, and the terminal itself", async () => {
    const ask = "echo first?; read a; echo second?; read b < /dev/tty; test -t 0 && node redis.mjs ECHO $a-$b"
    const run = onTerminal(new Project(), `distkv run -- sh -c '${ask}'`)
    await run.awaitText(/first\?/)
    run.child.stdin!.write("ann\n")
    await run.awaitText(/second\?/)
    run.child.stdin!.write("bob\n")
    expect(await run.ended()).toBe(0)
    expect(run.stdout).toContain("ann-bob")
  })

  it("Ctrl-C reaches the command once, and Redis serves until it has ended", async () => {
    const project = new Project()
    const run = onTerminal(project, "echo run is $$.; exec distkv run -- node service.mjs service 4")
    await run.awaitService()
    run.child.stdin!.write("\x03")
    await run.awaitText(/service got SIGINT/)
    await settle(run, Number(await run.awaitText(/run is (\d+)\./)))
    project.finish("service")
    expect(await run.ended()).toBe(4)
    expect(run.signals).toEqual(["service got SIGINT", "service got SIGUSR2"])
    expect(run.stdout).toContain("service counted :1")
  })

  it("Ctrl-C ends a helper that ignores it", async () => {
    const run = onTerminal(new Project(), "exec distkv run -- sh -c '(echo waiting; exec sleep 500) & exec cat'")
    await run.awaitText(/waiting/)
    run.child.stdin!.write("\x03")
    expect(await run.ended()).toBe(130)
  })

  it("Ctrl-Z suspends run with its command, and fg continues both", async () => {
    const run = onTerminal(
      new Project(),
      "set -m; distkv run -- sh -c 'echo waiting; read a; exit $a'; echo status $?; fg"
    )
    await run.awaitText(/waiting/)
    run.child.stdin!.write("\x1a")
    await run.awaitText(/status 148/)
    run.child.stdin!.write("5\n")
    expect(await run.ended()).toBe(5)
  })

  it("a Ctrl-C that ends the command also ends the script around run", async () => {
    const project = new Project()
    const run = onTerminal(project, "distkv run -- sh -c 'echo waiting; exec cat'; touch went-on")
    await run.awaitText(/waiting/)
    run.child.stdin!.write("\x03")
    expect(await run.ended()).toBe(130)
    expect(project.has("went-on")).toBe(false)
  })
})
