/** The three servers of `deploy/compose.yaml` on a real Docker. */
import assert from "node:assert/strict"
import { repeatableStep, version } from "../Run.ts"
import { openProject, printProjectLogs } from "./Docker.ts"
import { type Machine, repeatUntil, withLogs } from "./Machine.ts"
import { readCommands } from "./Manual.ts"
import { checkRunbooks, runbookNames } from "./Runbooks.ts"
import {
  awaitReady,
  awaitVoters,
  expectKey,
  expectSameCluster,
  findLeader,
  get,
  names,
  put,
  type Servers
} from "./Servers.ts"

/** Follows the manual, but under a name of the check's own, which it returns. */
const buildImageAndSecrets = async (machine: Machine): Promise<string> => {
  const { build } = readCommands("standalone-servers.md", "Build the image", ["build"])
  const [tag, image] = [`distkv:${version}`, `${machine.prefix}-distkv`]
  const alreadyDone = "npm run pack -- --to deploy/packed\ncd deploy\n"
  assert(build.startsWith(alreadyDone) && build.includes(tag), `the manual must pack, and then build ${tag}`)
  await repeatableStep(
    "the manual's commands build the image, and create the secrets",
    // With this umask, the containers can read the secrets only after the manual's chmod.
    () => machine.run(`rm -rf secrets; umask 077\n${build.slice(alreadyDone.length).replaceAll(tag, image)}`)
  )
  return image
}

/** Starts the servers with the manual's commands, runs `check`, and removes them. */
export const withComposeServers = async (
  machine: Machine,
  check: (servers: Servers) => Promise<void>
): Promise<void> => {
  const { start } = readCommands("standalone-servers.md", "Docker Compose", ["start"])
  const image = await buildImageAndSecrets(machine)
  const project = await openProject(machine, "servers", ".", Object.fromEntries(names.map((name) => [name, { image }])))
  const servers: Servers = {
    ...project,
    reach: (name, program, path) => `${program} http://127.0.0.1:${11001 + names.indexOf(name)}${path}`,
    kill: (name) => `docker kill ${project.prefix}-${name}-1`,
    printStart: (name) => `docker inspect --format '{{.State.StartedAt}}' ${project.prefix}-${name}-1`
  }
  await withLogs(project, printProjectLogs, async () => {
    await repeatableStep("the manual's commands start three servers, which have the dashboard", async () => {
      await servers.run(start)
      await awaitVoters(servers)
      await servers.run(`${servers.reach("kv1", "curl -fsSL -m 30 -H 'Accept: text/html'", "/")} | grep -c '<html'`)
    })
    await check(servers)
    await repeatableStep("Compose removes the servers", () => servers.run("docker compose down --volumes"))
  })
}

/** Unlike `docker kill`, a signal to the process is a crash, after which Docker starts the container again. */
const crashLeader = async (servers: Servers): Promise<void> => {
  const leader = await findLeader(servers)
  const started = await servers.run(servers.printStart(leader))
  // The cgroup shows that the pid is one of this machine. The engine could be outside of our namespace.
  await servers.run(`read -r id pid < <(docker inspect --format '{{.Id}} {{.State.Pid}}' ${servers.prefix}-${leader}-1)
    grep -q "$id" "/proc/$pid/cgroup"
    kill -KILL "$pid"
    ${put(servers, leader === "kv1" ? "kv2" : "kv1", "after-crash")}`)
  await awaitReady(servers)
  await expectKey(servers, "after-crash")
  assert.notEqual(await servers.run(servers.printStart(leader)), started)
}

/** The address of a dead container answers nothing, and Docker's DNS forgets its name. */
const leaveLeaderDead = async (servers: Servers): Promise<void> => {
  const leader = await findLeader(servers)
  const writes = names.filter((name) => name !== leader).map((name) => put(servers, name, "while-dead-$i"))
  await servers.run(`${servers.kill(leader)}\nfor i in {1..30}; do ${writes.join("; ")}; sleep 2; done`)
  assert.equal(await servers.run("docker compose ps --services --status exited"), leader)
  await servers.run("docker compose up --detach --wait")
  await expectKey(servers, "while-dead-30")
}

const moveAll = async (servers: Servers): Promise<void> => {
  await servers.run(`docker compose down
    echo 'networks: { default: { ipam: { config: [subnet: 10.79.1.0/24] } } }' > moved.yaml
    docker compose --file compose.yaml --file compose.override.yaml --file moved.yaml up --detach --wait`)
  const listMoved = `${get(servers, "kv1", "/v1/cluster")} | grep -o '"address":"10.79.1.[0-9:]*","http"'`
  await servers.run(repeatUntil(`[ $(${listMoved} | wc -l) = 3 ]`))
}

export const checkComposeServers = (machine: Machine): Promise<void> =>
  withComposeServers(machine, async (servers) => {
    const survive = (change: typeof moveAll) => () => expectSameCluster(servers, () => change(servers))
    await repeatableStep("the leader crashes, and Docker starts it again", survive(crashLeader))
    await repeatableStep(
      "writes succeed while the leader's container stays dead for a minute",
      survive(leaveLeaderDead)
    )
    await checkRunbooks(servers, readCommands("runbooks.md", "Docker Compose", runbookNames))
    await repeatableStep("all stop, and return in another subnet with their data", survive(moveAll))
  })
