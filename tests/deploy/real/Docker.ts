/** Builds images and opens Compose projects, under names that cannot be the user's. */
import assert from "node:assert/strict"
import { repeatableStep } from "../Run.ts"
import { type Machine, quote } from "./Machine.ts"

/** Builds a folder of `deploy`, and returns the name of the image. */
export const buildWithDocker = async (machine: Machine, name: string, folder: string): Promise<string> => {
  const image = `${machine.prefix}-${name}`
  await repeatableStep(
    `Docker builds ${folder}/Dockerfile`,
    () => machine.run(`docker build --progress plain --tag ${image} ${folder}`)
  )
  return image
}

/** Returns a machine whose `docker compose` uses the file in `folder`, with these changes to its services. */
export const openProject = async (
  machine: Machine,
  name: string,
  folder: string,
  services: Readonly<Record<string, object>>
): Promise<Machine> => {
  const prefix = `${machine.prefix}-${name}`
  await machine.run(`echo ${quote(JSON.stringify({ services }))} > ${folder}/compose.override.yaml`)
  const run = (script: string): Promise<string> => {
    assert.doesNotMatch(script, /\bdistkv[_-]kv/, "a command names a volume or a container of the user's own cluster")
    return machine.run(`cd ${folder}; export COMPOSE_PROJECT_NAME=${prefix}\n${script}`)
  }
  return { prefix, run }
}

export const printProjectLogs = "docker compose logs --tail 30"
