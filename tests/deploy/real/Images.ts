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

/** Returns the number of the shop that executes the Redis commands. Only its death needs a failover. */
const findRedisOwner = async (project: Machine): Promise<number> => {
  const line = await project.run("docker compose logs | grep -o '[^ ]* INFO .* now executes' | sort | tail -n 1")
  return Number(/node=shop(\d)/.exec(line)?.[1] ?? assert.fail("no log says who executes the Redis commands"))
}

const checkGunicorn = async (machine: Machine, base: string): Promise<void> => {
  const service = { image: `${machine.prefix}-gunicorn`, healthcheck }
  const project = await openProject(machine, "shop", "run", { shop1: service, shop2: service, shop3: service })
  const countVisits = async (shops: ReadonlyArray<number>): Promise<ReadonlyArray<number>> => {
    const calls = shops.map((shop) => `curl -fsS -m 30 -X POST http://127.0.0.1:${3000 + shop}/visits; echo`)
    return (await project.run(calls.join("\n"))).split("\n").map(Number)
  }
  await withLogs(project, printProjectLogs, async () => {
    await machine.run(`docker build --progress plain --build-arg BASE=${base} --tag ${service.image} programs`)
    await project.run("docker compose up --detach --wait")
    assert.match(await project.run("curl -fsSI -m 30 http://127.0.0.1:3001/readyz"), /^Server: gunicorn/m)
    assert.deepEqual(await countVisits([1, 2, 3]), [1, 2, 3])
    const dead = await findRedisOwner(project)
    const others = [1, 2, 3].filter((shop) => shop !== dead)
    await project.run(`docker compose kill shop${dead}`)
    assert.deepEqual(await countVisits(others), [4, 5])
    await project.run("sleep 20")
    assert.deepEqual(await countVisits(others), [6, 7])
    assert.equal(await project.run("docker compose ps --services --status exited"), `shop${dead}`)
    await project.run("docker compose stop")
    assert.equal(await project.run(`docker wait ${project.prefix}-shop{${others.join()}}-1`), "0\n0")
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
    "gunicorn serves under run/compose.yaml, also while the container that ran Redis stays dead",
    () => checkGunicorn(machine, python)
  )
}
