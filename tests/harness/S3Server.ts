/** Starts a real S3 server on loopback, or in a network namespace, with random keys and one bucket. */
import { type ChildProcess, spawnSync } from "node:child_process"
import { randomBytes } from "node:crypto"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { drawPort } from "./Ports.ts"
import { type Command, end, isAlive, readOutput, start } from "./Processes.ts"
import { type S3Program, s3Recipes } from "./S3Programs.ts"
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

export const hasS3Server = (program: S3Program = "minio"): boolean =>
  spawnSync(program, [s3Recipes[program].versionArgument], { stdio: "ignore" }).status === 0

export const describeMissingS3Server = (program: S3Program = "minio"): string =>
  `${program} is not on the PATH; install it with ` +
  `\`micromamba create -p DIR -c conda-forge ${s3Recipes[program].condaPackage}\`, and add DIR/bin to the PATH`

/** Keeps its data and its log in `directory`, which the caller deletes. It ends with this process at the latest. */
export const startS3Server = async (
  directory: string,
  bucket: string = "shop",
  place?: Place,
  program: S3Program = "minio"
): Promise<S3Server> => {
  if (!hasS3Server(program)) throw new Error(describeMissingS3Server(program))
  const port = await drawPort()
  const host = place?.address ?? "127.0.0.1"
  const endpoint = `http://${host}:${port}`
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
  const { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey } = variables
  const launch = await s3Recipes[program].prepare({ directory, bucket, host, port, accessKey, secretKey })
  const log = join(directory, `${program}.log`)
  const child = start(there(launch.command), log, { ipc: false, env: launch.env })
  await until(`${program} is ready`, 120_000, () => {
    if (!isAlive(child)) throw new Violation(`${program} has exited:\n${readFileSync(log, "utf8")}`)
    return readOutput(there(["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "5", ...launch.readiness]))
  }, 100)
  return { bucket, port, variables, child, stop: () => end(child) }
}
