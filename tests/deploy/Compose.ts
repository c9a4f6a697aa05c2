/** The replicas of the Compose file, as Compose itself reads it. */
import { readOutput, system } from "@distkv/harness"
import assert from "node:assert/strict"
import { cpSync, mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Deployment, Replica, Site } from "./Deployment.ts"
import { probeByCommand } from "./Probes.ts"
import { deployFolder, step } from "./Run.ts"
import type { Environment } from "./Sandbox.ts"

interface Service {
  readonly image: string
  readonly hostname: string
  readonly command: ReadonlyArray<string> | null
  readonly environment: Environment
  readonly healthcheck: { readonly test: ReadonlyArray<string> }
  readonly networks: { readonly default: { readonly aliases: ReadonlyArray<string> } }
  readonly ports: ReadonlyArray<{ readonly host_ip?: string; readonly target: number }>
  readonly read_only?: boolean
  readonly secrets: ReadonlyArray<{ readonly source: string; readonly target: string }>
  readonly stop_grace_period: string
  readonly volumes: ReadonlyArray<{ readonly source: string; readonly target: string }>
}

interface Project {
  readonly services: Readonly<Record<string, Service>>
  readonly secrets: Readonly<Record<string, { readonly file: string }>>
}

const describeReplica = ({ directory, image }: Site, project: Project, service: Service): Replica => {
  assert.equal(service.image, image.tag)
  assert.equal(service.read_only, true)
  for (const port of service.ports) {
    assert.equal(port.host_ip, "127.0.0.1", "plain HTTP must be published on loopback only")
    assert.equal(service.environment["DISTKV_HTTP"], `0.0.0.0:${port.target}`)
  }
  const volumes = service.volumes.map(({ source, target }) => {
    // A new volume gets the owner and mode of the image's directory.
    system("cp", "--archive", "--no-target-directory", join(image.root, target), join(directory, source))
    return { source: join(directory, source), target, isWritable: true }
  })
  const secrets = service.secrets.map(({ source, target }) => ({ source: project.secrets[source]!.file, target }))
  const [kind, ...healthcheck] = service.healthcheck.test
  assert.equal(kind, "CMD")
  return {
    sandbox: {
      root: image.root,
      hostname: service.hostname,
      user: image.user,
      env: { ...image.env, ...service.environment },
      mounts: [...volumes, ...secrets]
    },
    command: [...image.entrypoint, ...service.command ?? image.command],
    liveness: [probeByCommand(image.healthcheck)],
    readiness: probeByCommand(healthcheck),
    graceMs: 1000 * Number(/^(\d+)s$/.exec(service.stop_grace_period)?.[1])
  }
}

export const readCompose = async (site: Site): Promise<Deployment> => {
  const file = join(site.directory, "compose.yaml")
  cpSync(join(deployFolder, "compose.yaml"), file)
  mkdirSync(join(site.directory, "secrets"), { mode: 0o700 })
  for (const [name, text] of Object.entries(site.secrets)) {
    writeFileSync(join(site.directory, "secrets", name), text, { mode: 0o644 })
  }
  const project: Project = await step(
    "docker-compose config accepts the file",
    async () => JSON.parse(await readOutput(["docker-compose", "--file", file, "config", "--format", "json"]))
  )
  const services = Object.entries(project.services)
  return {
    replicas: services.map(([, service]) => describeReplica(site, project, service)),
    isExposed: true,
    publish: (addresses) =>
      Promise.resolve(
        services.map(([name, { networks }], i) => [addresses[i], name, ...networks.default.aliases].join(" "))
      )
  }
}
