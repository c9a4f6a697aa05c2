/** How each real S3 server is started with one address, static credentials, and no contact to anything else. */
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { drawPort } from "./Ports.ts"
import type { Command } from "./Processes.ts"

export type S3Program = "minio" | "weed" | "rclone"

export interface S3Start {
  readonly directory: string
  readonly bucket: string
  readonly host: string
  readonly port: number
  readonly accessKey: string
  readonly secretKey: string
}

interface Launch {
  readonly command: Command
  readonly env: Readonly<Record<string, string>>
  /** The arguments of `curl` for a request that succeeds once the bucket can be written. */
  readonly readiness: ReadonlyArray<string>
}

interface Recipe {
  readonly condaPackage: string
  readonly versionArgument: string
  readonly prepare: (start: S3Start) => Launch | Promise<Launch>
}

/** MinIO and rclone take each folder of their directory for a bucket. */
const makeObjectsFolder = ({ bucket, directory }: S3Start): string => {
  mkdirSync(join(directory, "objects", bucket), { recursive: true })
  return join(directory, "objects")
}

const signAs = ({ accessKey, secretKey }: Pick<S3Start, "accessKey" | "secretKey">): ReadonlyArray<string> => [
  ...["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", `${accessKey}:${secretKey}`],
  ...["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
]

const prepareMinio = (start: S3Start): Launch => {
  const [address, certificates] = [`${start.host}:${start.port}`, join(start.directory, "certs")]
  return {
    command: [
      "minio",
      "server",
      makeObjectsFolder(start),
      "--address",
      address,
      "--certs-dir",
      certificates,
      "--quiet"
    ],
    env: {
      // With these, MinIO asks for no update, reports to nobody, and opens no second port.
      MINIO_UPDATE: "off",
      MINIO_CALLHOME_ENABLE: "off",
      MINIO_BROWSER: "off",
      MINIO_ROOT_USER: start.accessKey,
      MINIO_ROOT_PASSWORD: start.secretKey
    },
    readiness: [`http://${address}/minio/health/cluster`]
  }
}

const prepareSeaweed = async (start: S3Start): Promise<Launch> => {
  const { accessKey, bucket, directory, host, port, secretKey } = start
  const [data, config] = [join(directory, "objects"), join(directory, "identities.json")]
  mkdirSync(data, { recursive: true })
  const admin = { accessKey: `${accessKey}-admin`, secretKey }
  const identities = [
    { name: "admin", credentials: [admin], actions: ["Admin"] },
    { name: "test", credentials: [{ accessKey, secretKey }], actions: ["Read", "Write", "List"] }
  ]
  writeFileSync(config, JSON.stringify({ identities }))
  const flags = [`-ip=${host}`, `-ip.bind=${host}`, `-dir=${data}`, "-master.telemetry=false", "-volume.max=0"]
  // Its four parts have fixed default ports, and sockets in the system's temporary folder.
  for (const part of ["master", "volume", "filer", "s3"]) {
    flags.push(`-${part}.port=${part === "s3" ? port : await drawPort()}`, `-${part}.port.grpc=${await drawPort()}`)
  }
  flags.push(`-filer.localSocket=${join(directory, "f.sock")}`, `-s3.localSocket=${join(directory, "s.sock")}`)
  flags.push("-master.volumeSizeLimitMB=64", "-s3", `-s3.config=${config}`, "-s3.port.iceberg=0")
  // An administrator's first write creates the bucket.
  const readiness = [...signAs(admin), "--request", "PUT", "--data", "ready", `http://${host}:${port}/${bucket}/ready`]
  return { command: ["weed", "server", ...flags], env: {}, readiness }
}

const prepareRclone = (start: S3Start): Launch => {
  const { accessKey, bucket, directory, host, port, secretKey } = start
  return {
    command: [
      "rclone",
      ...["serve", "s3", makeObjectsFolder(start), "--addr", `${host}:${port}`],
      ...["--auth-key", `${accessKey},${secretKey}`, "--config", "", "--cache-dir", join(directory, "cache")]
    ],
    env: {},
    readiness: [...signAs(start), `http://${host}:${port}/${bucket}/`]
  }
}

export const s3Recipes: Readonly<Record<S3Program, Recipe>> = {
  minio: { condaPackage: "minio-server", versionArgument: "--version", prepare: prepareMinio },
  weed: { condaPackage: "'seaweedfs>=4.18'", versionArgument: "version", prepare: prepareSeaweed },
  rclone: { condaPackage: "rclone", versionArgument: "--version", prepare: prepareRclone }
}
