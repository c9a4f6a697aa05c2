/** The replicas of a Compose file, as Compose itself reads it. */
import { readOutput, system } from "@distkv/harness"
import assert from "node:assert/strict"
import { chmodSync, cpSync, mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Deployment, Replica, Site } from "./Deployment.ts"
import type { Image } from "./Image.ts"
import { probeByCommand } from "./Probes.ts"
import { deployFolder, step } from "./Run.ts"
import type { Environment } from "./Sandbox.ts"

interface Service {
  readonly image: string
  readonly hostname?: string
  readonly scale?: number
  readonly entrypoint: ReadonlyArray<string> | null
  readonly command: ReadonlyArray<string> | null
  readonly environment: Environment
  readonly healthcheck: { readonly test: ReadonlyArray<string> }
  readonly networks: { readonly default: { readonly aliases: ReadonlyArray<string> } | null }
  readonly ports?: ReadonlyArray<{ readonly host_ip?: string; readonly target: number }>
  readonly read_only?: boolean
  readonly secrets?: ReadonlyArray<{ readonly source: string; readonly target: string }>
  readonly stop_grace_period: string
  readonly tmpfs?: ReadonlyArray<string>
  readonly volumes?: ReadonlyArray<{ readonly source: string; readonly target: string }>
}

interface Project {
  readonly services: Readonly<Record<string, Service>>
  readonly secrets: Readonly<Record<string, { readonly file: string }>>
}

const describeReplica = (
  directory: string,
  image: Image,
  project: Project,
  service: Service,
  name: string
): Replica => {
  assert.equal(service.read_only, true)
  for (const port of service.ports ?? []) {
    assert.equal(port.host_ip, "127.0.0.1", "plain HTTP must be published on loopback only")
    if (image.tag.startsWith("distkv:")) assert.equal(service.environment["DISTKV_HTTP"], `0.0.0.0:${port.target}`)
  }
  const volumes = (service.volumes ?? []).map(({ source, target }) => {
    // A new volume gets the owner and mode of the image's directory.
    system("cp", "--archive", "--no-target-directory", join(image.root, target), join(directory, source))
    return { source: join(directory, source), target, isWritable: true }
  })
  const temporary = (service.tmpfs ?? []).map((target, i) => {
    const source = join(directory, `${name}-tmpfs-${i}`)
    mkdirSync(source)
    chmodSync(source, 0o1777)
    return { source, target, isWritable: true }
  })
  const secrets = (service.secrets ?? []).map(({ source, target }) => ({
    source: project.secrets[source]!.file,
    target
  }))
  const [kind, ...healthcheck] = service.healthcheck.test
  assert.equal(kind, "CMD")
  return {
    sandbox: {
      root: image.root,
      hostname: service.hostname ?? name,
      user: image.user,
      env: { ...image.env, ...service.environment },
      mounts: [...volumes, ...temporary, ...secrets]
    },
    // An entry point of the file also drops the image's command.
    command: [
      ...service.entrypoint ?? image.entrypoint,
      ...service.command ?? (service.entrypoint ? [] : image.command)
    ],
    liveness: image.healthcheck.length === 0 ? [] : [probeByCommand(image.healthcheck)],
    readiness: probeByCommand(healthcheck),
    graceMs: 1000 * Number(/^(\d+)s$/.exec(service.stop_grace_period)?.[1])
  }
}

/** `folder` is below `deploy`. The file may use the site's image, and the `others`. */
export const readCompose = async (site: Site, folder = ".", others: ReadonlyArray<Image> = []): Promise<Deployment> => {
  const file = join(site.directory, "compose.yaml")
  cpSync(join(deployFolder, folder, "compose.yaml"), file)
  mkdirSync(join(site.directory, "secrets"), { mode: 0o700 })
  for (const [name, text] of Object.entries(site.secrets)) {
    writeFileSync(join(site.directory, "secrets", name), text, { mode: 0o644 })
  }
  const project: Project = await step(
    "docker-compose config accepts the file",
    async () => JSON.parse(await readOutput(["docker-compose", "--file", file, "config", "--format", "json"]))
  )
  const containers = Object.entries(project.services).flatMap(([name, service]) =>
    Array.from({ length: service.scale ?? 1 }, (_, i) => ({ name, own: `${name}-${i + 1}`, service }))
  )
  const findImage = ({ image }: Service): Image =>
    [site.image, ...others].find(({ tag }) => tag === image) ?? assert.fail(`no Dockerfile makes ${image}`)
  return {
    replicas: containers.map(({ own, service }) =>
      describeReplica(site.directory, findImage(service), project, service, own)
    ),
    isExposed: true,
    publish: (addresses) =>
      Promise.resolve(
        containers.map(({ name, service }, i) =>
          [addresses[i], name, ...service.networks.default?.aliases ?? []].join(" ")
        )
      )
  }
}
