/** The images on a real Docker: a single small node, the example services, and gunicorn below `distkv run`. */
import assert from "node:assert/strict"
import { repeatableStep } from "../Run.ts"
import { buildWithDocker, openProject, printProjectLogs } from "./Docker.ts"
import { type Machine, repeatUntil, withLogs } from "./Machine.ts"

const checkSmallNode = (machine: Machine, image: string): Promise<void> => {
  const name = `${machine.prefix}-small`
  const password = "password-of-this-check"
  return withLogs(machine, `docker logs --tail 30 ${name}`, async () => {
    await machine.run(`docker run --detach --name ${name} --read-only --cap-drop ALL --memory 512m \
        --volume ${name}:/var/lib/distkv --publish 127.0.0.1::6379 --env DISTKV_BOOTSTRAP_IF_NEW=true \
        --env=DISTKV_{REDIS=0.0.0.0:6379,INSECURE_REDIS=true,REDIS_PASSWORD=${password}} ${image}
      ${repeatUntil(`[ $(docker inspect --format '{{.State.Health.Status}}' ${name}) = healthy ]`)}
      node programs/fillRedis.ts $(docker port ${name} 6379) ${password}
      docker stop -t 40 ${name}`)
    assert.equal(
      await machine.run(`docker inspect --format '{{.State.ExitCode}} {{.State.OOMKilled}}' ${name}`),
      "0 false"
    )
    await machine.run(`docker rm ${name}; docker volume rm ${name}`)
  })
}

/** The file's own check needs Node, which the Python image lacks. */
const healthcheck = {
  test: ["CMD", "python3", "-c", "import urllib.request as r; r.urlopen('http://127.0.0.1:3000/readyz')"]
}

const checkGunicorn = async (machine: Machine, base: string): Promise<void> => {
  const service = { image: `${machine.prefix}-gunicorn`, healthcheck }
  const project = await openProject(machine, "shop", "run", { shop1: service, shop2: service, shop3: service })
  const countVisits = async (...ports: ReadonlyArray<number>): Promise<ReadonlyArray<number>> => {
    const calls = ports.map((port) => `curl -fsS -m 30 -X POST http://127.0.0.1:${port}/visits; echo`)
    return (await project.run(calls.join("\n"))).split("\n").map(Number)
  }
  await withLogs(project, printProjectLogs, async () => {
    await machine.run(`docker build --progress plain --build-arg BASE=${base} --tag ${service.image} programs`)
    await project.run("docker compose up --detach --wait")
    assert.match(await project.run("curl -fsSI -m 30 http://127.0.0.1:3001/readyz"), /^Server: gunicorn/m)
    assert.deepEqual(await countVisits(3001, 3002, 3003), [1, 2, 3])
    await project.run("docker compose kill shop1")
    assert.deepEqual(await countVisits(3002, 3003), [4, 5])
    await project.run("sleep 20")
    assert.deepEqual(await countVisits(3002, 3003), [6, 7])
    assert.equal(await project.run("docker compose ps --services --status exited"), "shop1")
    assert.equal(await project.run(`docker compose stop >&2; docker wait ${project.prefix}-shop{2,3}-1`), "0\n0")
    await project.run("docker compose down --volumes")
  })
}

export const checkImages = async (machine: Machine): Promise<void> => {
  const image = await buildWithDocker(machine, "distkv", ".")
  await repeatableStep(
    "a node with 512 MiB becomes healthy, and refuses Redis keys before its memory is full",
    () => checkSmallNode(machine, image)
  )
  await buildWithDocker(machine, "service", "service")
  await buildWithDocker(machine, "run", "run")
  const python = await buildWithDocker(machine, "python", "run/python")
  await repeatableStep(
    "gunicorn serves under run/compose.yaml, also while a container stays dead",
    () => checkGunicorn(machine, python)
  )
}
