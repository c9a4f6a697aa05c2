/** Starts a real S3 server on loopback, or in a network namespace: MinIO, with random keys and one empty bucket. */
import { type ChildProcess, spawnSync } from "node:child_process"
import { randomBytes } from "node:crypto"
import { mkdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { drawPort } from "./Ports.ts"
import { type Command, end, isAlive, readOutput, start } from "./Processes.ts"
import { until, Violation } from "./Waiting.ts"

export interface S3Variables {
  readonly AWS_ENDPOINT_URL: string
  readonly AWS_REGION: string
  readonly AWS_ACCESS_KEY_ID: string
  readonly AWS_SECRET_ACCESS_KEY: string
}

export interface S3Server {
  readonly bucket: string
  readonly port: number
  /** Also overrides the variables of the caller's shell that could lead to another server. */
  readonly variables: S3Variables & Readonly<Record<string, string>>
  readonly child: ChildProcess
  readonly stop: () => Promise<void>
}

/** An address in a network namespace of the caller's. */
export interface Place {
  readonly namespace: string
  readonly address: string
}

export const hasS3Server = (): boolean => spawnSync("minio", ["--version"], { stdio: "ignore" }).status === 0

export const missingS3Server: string = "minio is not on the PATH; install it with " +
  "`micromamba create -p DIR -c conda-forge minio-server`, and add DIR/bin to the PATH"

/** With these, MinIO asks for no update, reports to nobody, and opens no second port. */
const offline = { MINIO_UPDATE: "off", MINIO_CALLHOME_ENABLE: "off", MINIO_BROWSER: "off" } as const

/** Keeps its data and `minio.log` in `directory`, which the caller deletes. It ends with this process at the latest. */
export const startS3Server = async (directory: string, bucket: string = "shop", place?: Place): Promise<S3Server> => {
  if (!hasS3Server()) throw new Error(missingS3Server)
  const port = await drawPort()
  const address = `${place?.address ?? "127.0.0.1"}:${port}`
  const endpoint = `http://${address}`
  const there = (command: Command): Command =>
    place === undefined ? command : ["ip", "netns", "exec", place.namespace, ...command]
  const variables = {
    AWS_ENDPOINT_URL: endpoint,
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_REGION: "us-east-1",
    AWS_ACCESS_KEY_ID: randomBytes(10).toString("hex"),
    AWS_SECRET_ACCESS_KEY: randomBytes(20).toString("hex"),
    AWS_SESSION_TOKEN: "",
    AWS_EC2_METADATA_DISABLED: "true"
  }
  const data = join(directory, "objects")
  const log = join(directory, "minio.log")
  // MinIO takes each folder of its drive for a bucket.
  mkdirSync(join(data, bucket), { recursive: true })
  const child = start(
    there(["minio", "server", data, "--address", address, "--certs-dir", join(directory, "certs"), "--quiet"]),
    log,
    {
      ipc: false,
      env: {
        ...offline,
        MINIO_ROOT_USER: variables.AWS_ACCESS_KEY_ID,
        MINIO_ROOT_PASSWORD: variables.AWS_SECRET_ACCESS_KEY
      }
    }
  )
  await until("MinIO is ready", 60_000, async () => {
    if (!isAlive(child)) throw new Violation(`MinIO has exited:\n${readFileSync(log, "utf8")}`)
    const url = `${endpoint}/minio/health/cluster`
    if (place === undefined) return (await fetch(url, { signal: AbortSignal.timeout(2000) })).ok || undefined
    return readOutput(there(["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "2", url]))
  }, 100)
  return { bucket, port, variables, child, stop: () => end(child) }
}
