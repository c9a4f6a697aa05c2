/** Turns a pod into a replica. This is a model of the kubelet: its variables, probes, and the modes of its volumes. */
import { system } from "@distkv/harness"
import assert from "node:assert/strict"
import { chmodSync, chownSync, mkdirSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Probe, Replica, Site } from "./Deployment.ts"
import { probeByRequest } from "./Probes.ts"
import type { Environment, Mount } from "./Sandbox.ts"

interface HttpProbe {
  readonly httpGet: { readonly scheme: string; readonly port: string; readonly path: string }
}

interface Container {
  readonly image: string
  readonly args?: ReadonlyArray<string>
  readonly env?: ReadonlyArray<
    { readonly name: string; readonly value?: string; readonly valueFrom?: { fieldRef: { fieldPath: string } } }
  >
  readonly envFrom?: ReadonlyArray<{ readonly secretRef: { readonly name: string } }>
  readonly ports: ReadonlyArray<{ readonly name: string; readonly containerPort: number }>
  readonly startupProbe?: HttpProbe
  readonly livenessProbe?: HttpProbe
  readonly readinessProbe?: HttpProbe
  readonly lifecycle?: { readonly preStop: { readonly exec: { readonly command: ReadonlyArray<string> } } }
  readonly securityContext: { readonly readOnlyRootFilesystem?: boolean }
  readonly volumeMounts: ReadonlyArray<{ readonly name: string; readonly mountPath: string }>
}

export interface Pod {
  readonly metadata: { readonly name: string; readonly namespace: string; readonly labels?: Environment }
  readonly spec: {
    readonly nodeName?: string
    readonly hostname?: string
    readonly containers: readonly [Container]
    readonly terminationGracePeriodSeconds: number
    readonly securityContext: {
      readonly runAsUser: number
      readonly runAsGroup: number
      readonly fsGroup: number
      readonly fsGroupChangePolicy?: string
    }
    readonly volumes: ReadonlyArray<
      {
        readonly name: string
        readonly secret?: { readonly secretName: string; readonly defaultMode: number }
        readonly emptyDir?: object
      }
    >
  }
}

/** The files of each Secret. */
export type Secrets = Readonly<Record<string, Readonly<Record<string, string>>>>

/** A variable may refer to those before it. */
const resolveVariables = ({ metadata, spec: { containers: [{ env = [] }] } }: Pod): Environment => {
  const fields: Environment = {
    "metadata.name": metadata.name,
    "metadata.namespace": metadata.namespace,
    "metadata.labels['topology.kubernetes.io/zone']": metadata.labels?.["topology.kubernetes.io/zone"] ?? ""
  }
  const resolved: Record<string, string> = {}
  for (const { name, value = "", valueFrom } of env) {
    resolved[name] = valueFrom === undefined
      ? value.replaceAll(/\$\((\w+)\)/g, (text, other: string) => resolved[other] ?? text)
      : fields[valueFrom.fieldRef.fieldPath] ?? assert.fail(`the check does not know ${valueFrom.fieldRef.fieldPath}`)
  }
  return resolved
}

/** The files belong to root and `fsGroup`, and are reached through links. */
const writeSecret = (directory: string, files: Secrets[string], mode: number, fsGroup: number): void => {
  mkdirSync(join(directory, "..version"), { recursive: true })
  symlinkSync("..version", join(directory, "..data"))
  for (const [name, text] of Object.entries(files)) {
    const file = join(directory, "..version", name)
    writeFileSync(file, text)
    chownSync(file, 0, fsGroup)
    chmodSync(file, mode | 0o440)
    symlinkSync(join("..data", name), join(directory, name))
  }
}

/** Before each start, a persistent volume's files are opened to `fsGroup`, unless the policy finds that done. */
const applyFsGroup = (directory: string, { fsGroup, fsGroupChangePolicy }: Pod["spec"]["securityContext"]): void => {
  const { gid, mode } = statSync(directory)
  if (fsGroupChangePolicy === "OnRootMismatch" && gid === fsGroup && (mode & 0o2770) === 0o2770) return
  system("chgrp", "--recursive", String(fsGroup), directory)
  system("chmod", "--recursive", "ug+rwX", directory)
  system("find", directory, "-type", "d", "-exec", "chmod", "g+s", "{}", "+")
}

export const describePod = ({ directory, image, network }: Site, pod: Pod, secrets: Secrets): Replica => {
  const {
    containers: [container],
    hostname = pod.metadata.name,
    securityContext,
    terminationGracePeriodSeconds,
    volumes
  } = pod.spec
  const { fsGroup, runAsGroup, runAsUser } = securityContext
  assert.equal(container.image, image.tag)
  assert.equal(container.securityContext.readOnlyRootFilesystem, true)
  const placeOf = (volume: string): string => join(directory, `${hostname}-${volume}`)
  const mounts = container.volumeMounts.map(({ mountPath, name }): Mount => {
    const source = placeOf(name)
    const secret = volumes.find((volume) => volume.name === name)?.secret
    // A new file system has this folder.
    if (secret === undefined) mkdirSync(join(source, "lost+found"), { recursive: true })
    else writeSecret(source, secrets[secret.secretName] ?? {}, secret.defaultMode, fsGroup)
    return { source, target: mountPath, isWritable: secret === undefined }
  })
  const imported = (container.envFrom ?? []).map(({ secretRef: { name } }) => secrets[name] ?? assert.fail(name))
  const fleeting = volumes.filter(({ emptyDir }) => emptyDir !== undefined).map(({ name }) => placeOf(name))
  const probe = ({ httpGet: { path, port, scheme } }: HttpProbe): Probe => {
    const number = container.ports.find(({ name }) => name === port)?.containerPort
    return probeByRequest(network.hub, (address) => `${scheme.toLowerCase()}://${address}:${number}${path}`)
  }
  return {
    sandbox: {
      root: image.root,
      hostname,
      user: { uid: runAsUser, gid: runAsGroup, group: fsGroup },
      env: Object.assign({}, image.env, ...imported, resolveVariables(pod)),
      mounts
    },
    command: [...image.entrypoint, ...container.args ?? image.command],
    prepare: () => {
      // Each start stands for a new pod.
      for (const source of fleeting) {
        rmSync(source, { recursive: true })
        mkdirSync(source)
        chmodSync(source, 0o777)
      }
      for (const { isWritable, source } of mounts) if (isWritable) applyFsGroup(source, securityContext)
    },
    liveness: [container.startupProbe, container.livenessProbe].filter((one) => one !== undefined).map(probe),
    readiness: (...args) =>
      probe(container.readinessProbe ?? assert.fail(`${hostname} has no readiness probe`))(...args),
    preStop: container.lifecycle?.preStop.exec.command,
    graceMs: 1000 * terminationGracePeriodSeconds
  }
}
