/** Debian's Apache, nginx and Sidekiq get their own signals through `distkv run`. */
import { drawPort, until, useDebian } from "@distkv/harness"
import { once } from "node:events"
import { createServer, type ServerResponse } from "node:http"
import { type AddressInfo, connect } from "node:net"
import { describe, expect, it, onTestFinished } from "vitest"
import { listChildren, patienceMs, Project } from "./Project.ts"

const isRoot = process.platform === "linux" && process.getuid?.() === 0
const timeout = 4 * patienceMs

interface Server {
  readonly signal: NodeJS.Signals
  readonly command: string
  /** Makes it a proxy, so that the test decides when a request ends. */
  readonly configure: (port: number, backend: string) => string
}

const makeApache = (workers: string): Server => ({
  signal: "SIGWINCH",
  command: 'apache2 -d "$(dirname "$(command -v apache2)")/../lib/apache2" -f "$PWD/server.conf" -D FOREGROUND',
  configure: (port, backend) =>
    [
      ...[`mpm_${workers}`, "authz_core", "proxy", "proxy_http"].map((one) =>
        `LoadModule ${one}_module modules/mod_${one}.so`
      ),
      ...["ServerName localhost", `Listen 127.0.0.1:${port}`, "User nobody", "Group nogroup", "KeepAlive off"],
      ...["DefaultRuntimeDir ${HOME}", "PidFile ${HOME}/pid", "ErrorLog ${HOME}/log", `ProxyPass / ${backend}/`]
    ].join("\n")
})

const nginx: Server = {
  signal: "SIGQUIT",
  command: 'nginx -p "$PWD" -c server.conf -e stderr',
  configure: (port, backend) =>
    `daemon off; pid pid; events {} http { access_log off;
     ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((one) => `${one}_temp_path ${one};`).join(" ")}
     server { listen 127.0.0.1:${port}; location / { proxy_pass ${backend}; } } }`
}

const isListening = (port: number): Promise<boolean> => {
  const socket = connect(port, "127.0.0.1")
  return once(socket, "connect").then(() => true, () => false).finally(() => socket.destroy())
}

const callRedis = async (project: Project, command: string): Promise<string> =>
  (await project.run(`distkv run -- node redis.mjs ${command}`)).stdout.trim()

describe.runIf(isRoot)("as process 1", { timeout }, () => {
  const start = (project: Project, command: ReadonlyArray<string>) =>
    project.start(`exec unshare -pf --mount-proc --kill-child setsid distkv run -- ${command.join(" ")} < /dev/null`)

  it.for(
    [
      ["Apache with processes", makeApache("prefork"), "exec"],
      ["Apache with threads below a script", makeApache("event"), ""],
      ["nginx", nginx, "exec"],
      ["nginx below a script", nginx, ""]
    ] as const
  )("%s finishes its request after its stop signal, and its helper is ended", async ([, server, exec]) => {
    const debian = await useDebian("web-servers", ["apache2-bin", "nginx"])
    const backend = createServer().listen(0, "127.0.0.1")
    onTestFinished(() => backend.close().closeAllConnections())
    await once(backend, "listening")
    const port = await drawPort()
    const project = new Project({
      "server.conf": server.configure(port, `http://127.0.0.1:${(backend.address() as AddressInfo).port}`),
      "entry.sh": `#!/bin/sh\nsleep 500 &\n${exec} ${server.command}\n`
    })
    const run = start(project, [...debian, "./entry.sh"])
    await until("the server listens", patienceMs, async () => await isListening(port) || undefined, 200)
    const answer = fetch(`http://127.0.0.1:${port}/`).then((response) => response.text())
    const [, response] = await once(backend, "request") as [unknown, ServerResponse]
    process.kill(listChildren(run.pid)[0]!, server.signal)
    await until("it takes no more requests", patienceMs, async () => !await isListening(port) || undefined, 200)
    response.end(await callRedis(project, "PING"))
    expect(await answer).toBe("+PONG")
    expect(await run.ended()).toBe(0)
    expect(project.has("raft/operator.socket")).toBe(false)
  })

  it("Sidekiq goes quiet on SIGTSTP, finishes its job with Redis, and takes no other", async () => {
    const debian = await useDebian("sidekiq", ["ruby", "ruby-sidekiq"])
    const project = new Project()
    const run = start(project, [...debian, "ruby -S sidekiq --concurrency 1 --require ./jobs.rb"])
    await run.awaitText(/job 1 has begun/)
    const [first = 0] = listChildren(run.pid)
    process.kill(first, "SIGTSTP")
    await run.awaitText(/Sidekiq is quiet/)
    project.finish("job")
    await run.awaitText(/job 1 counted 1/)
    expect(await callRedis(project, "LLEN queue:default")).toBe(":1")
    process.kill(first, "SIGTERM")
    expect(await run.ended()).toBe(0)
    expect(run.stdout).not.toContain("job 2")
  })
})
