/** Where credentials come from: the option, or else the variables in the order of AWS's own programs. */
import { InvalidRequest } from "@distkv/core"
import { BucketFailed, isError } from "@distkv/core/internal"
import { codeOf, readFileStart } from "@distkv/files/internal"
import { Effect } from "effect"
import type { BucketCredentials, BucketOptions } from "../BucketOptions.ts"
import { awsDomainOf } from "./Address.ts"
import { fitsHeader, isPassing, type Reply, send, type Surroundings, textOf, variableOf } from "./Http.ts"
import { errorCodeIn, textIn } from "./Xml.ts"

export interface CredentialSource {
  /** For messages. */
  readonly name: string
  /** False if it always gives the same. */
  readonly renews: boolean
  readonly load: Effect.Effect<BucketCredentials, BucketFailed>
}

type Unchecked = { readonly [Name in keyof BucketCredentials]?: unknown } | null | undefined

const shape = "an accessKeyId and a secretAccessKey in printable ASCII, and optionally a sessionToken and an expiration"

/** Null if they are malformed. */
const check = (given: Unchecked): BucketCredentials | null => {
  const { accessKeyId, expiration, secretAccessKey, sessionToken } = given ?? {}
  const token = sessionToken === "" ? undefined : sessionToken ?? undefined
  const end = expiration === undefined || expiration === null ? undefined : new Date(expiration as Date | string)
  return fitsHeader(accessKeyId) && fitsHeader(secretAccessKey) && (token === undefined || fitsHeader(token)) &&
      !Number.isNaN(end?.getTime())
    ? { accessKeyId, secretAccessKey, sessionToken: token, expiration: end }
    : null
}

const fixed = (name: string, given: Unchecked): Effect.Effect<CredentialSource, InvalidRequest> => {
  const credentials = check(given)
  return credentials === null
    ? Effect.fail(new InvalidRequest({ message: `the backup's credentials from ${name} must have ${shape}` }))
    : Effect.succeed({ name, renews: false, load: Effect.succeed(credentials) })
}

const renewed = (name: string, load: Effect.Effect<Unchecked, BucketFailed>): CredentialSource => ({
  name,
  renews: true,
  load: Effect.flatMap(load, (given) => {
    const credentials = check(given)
    return credentials === null
      ? Effect.fail(new BucketFailed({ message: `${name} must give ${shape}`, isTransient: false }))
      : Effect.succeed(credentials)
  })
})

/** The platform replaces the file before its token ends, so it is read each time. */
const readToken = (path: string, variable: string): Effect.Effect<string, BucketFailed> =>
  Effect.tryPromise({
    try: async () => (await readFileStart(path, 64 * 1024)).toString().trim(),
    catch: (cause) =>
      new BucketFailed({
        message: `the file that ${variable} names cannot be read (${codeOf(cause)}): check its mount and its rights`,
        isTransient: false
      })
  })

const refusal = (name: string, reply: Reply, remedy: string): BucketFailed => {
  const code = errorCodeIn(textOf(reply))
  const isTransient = isPassing(reply.status) || code === "IDPCommunicationError" || code === "Throttling"
  const answer = `${name} gave no credentials (${reply.status}${code === undefined ? "" : ` ${code}`})`
  return new BucketFailed({ message: isTransient ? answer : `${answer}: ${remedy}`, isTransient })
}

const fromFunction = (give: () => BucketCredentials | Promise<BucketCredentials>): CredentialSource =>
  renewed(
    "the credentials function",
    Effect.tryPromise({
      try: async () => await give(),
      catch: (cause) =>
        new BucketFailed({
          // The message is the application's, and may contain anything.
          message: `the credentials function threw ${isError(cause) ? cause.name : "a value"}: log the cause there`,
          isTransient: true
        })
    })
  )

/** A role for a service account, as on EKS. */
const fromWebIdentity = Effect.fnUntraced(function*(
  around: Surroundings,
  file: string,
  region: string
): Effect.fn.Return<CredentialSource, InvalidRequest> {
  const role = variableOf(around, "AWS_ROLE_ARN")
  if (role === undefined) {
    return yield* new InvalidRequest({ message: "AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN" })
  }
  const url = URL.parse(
    variableOf(around, "AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL") ?? `https://sts.${awsDomainOf(region)}`
  )
  if (url === null || !/^https?:\/\/[^@]+$/.test(url.href)) {
    return yield* new InvalidRequest({
      message: "AWS_ENDPOINT_URL_STS must be an http or https URL without a password"
    })
  }
  const name = `the role ${role}`
  const load = Effect.gen(function*() {
    const body = new URLSearchParams({
      Action: "AssumeRoleWithWebIdentity",
      Version: "2011-06-15",
      RoleArn: role,
      RoleSessionName: variableOf(around, "AWS_ROLE_SESSION_NAME") ?? "distkv",
      WebIdentityToken: yield* readToken(file, "AWS_WEB_IDENTITY_TOKEN_FILE")
    })
    const reply = yield* send(around, url, { method: "POST", body })
    if (reply.status !== 200) return yield* refusal(name, reply, "let its trust policy admit this service account")
    const xml = textOf(reply)
    return {
      accessKeyId: textIn(xml, "AccessKeyId"),
      secretAccessKey: textIn(xml, "SecretAccessKey"),
      sessionToken: textIn(xml, "SessionToken"),
      expiration: textIn(xml, "Expiration")
    }
  })
  return renewed(name, load)
})

const ecsAgent = "169.254.170.2"

/** Without TLS, the token may only go to this machine, or to the agents of ECS and EKS. */
const mayGetToken = ({ hostname, password, protocol, username }: URL): boolean =>
  username + password === "" && (protocol === "https:" || (protocol === "http:" &&
    (/^127(\.\d+){3}$/.test(hostname) ||
      ["localhost", "[::1]", ecsAgent, "169.254.170.23", "[fd00:ec2::23]"].includes(hostname))))

/** The role of an ECS task, or EKS Pod Identity. */
const fromContainer = Effect.fnUntraced(function*(
  around: Surroundings,
  address: string
): Effect.fn.Return<CredentialSource, InvalidRequest> {
  const url = URL.parse(address)
  if (url === null || !mayGetToken(url)) {
    return yield* new InvalidRequest({
      message: "the URI in AWS_CONTAINER_CREDENTIALS_* must use https, or name this machine or the agent of ECS or EKS"
    })
  }
  const name = "the container's role"
  const file = variableOf(around, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")
  const load = Effect.gen(function*() {
    const token = file === undefined
      ? variableOf(around, "AWS_CONTAINER_AUTHORIZATION_TOKEN")
      : yield* readToken(file, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")
    if (token !== undefined && !fitsHeader(token)) {
      const message = "the container's authorization token must be one line of printable ASCII"
      return yield* new BucketFailed({ message, isTransient: false })
    }
    const reply = yield* send(around, url, { headers: token === undefined ? {} : { authorization: token } })
    if (reply.status !== 200) return yield* refusal(name, reply, "give the task or the service account a role")
    const json = yield* Effect.try({
      try: () => Object(JSON.parse(textOf(reply))) as Record<string, unknown>,
      catch: () => new BucketFailed({ message: `${url.origin} did not answer with JSON`, isTransient: true })
    })
    return {
      accessKeyId: json["AccessKeyId"],
      secretAccessKey: json["SecretAccessKey"],
      sessionToken: json["Token"],
      expiration: json["Expiration"]
    }
  })
  return renewed(name, load)
})

export const chooseSource = (
  given: BucketOptions["credentials"],
  around: Surroundings,
  region: string
): Effect.Effect<CredentialSource, InvalidRequest> => {
  if (typeof given === "function") return Effect.succeed(fromFunction(given))
  if (given !== undefined) return fixed("backup.credentials", given)
  const accessKeyId = variableOf(around, "AWS_ACCESS_KEY_ID")
  const secretAccessKey = variableOf(around, "AWS_SECRET_ACCESS_KEY")
  if (accessKeyId !== undefined || secretAccessKey !== undefined) {
    const sessionToken = variableOf(around, "AWS_SESSION_TOKEN")
    return fixed("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", { accessKeyId, secretAccessKey, sessionToken })
  }
  const file = variableOf(around, "AWS_WEB_IDENTITY_TOKEN_FILE")
  if (file !== undefined) return fromWebIdentity(around, file, region)
  const path = variableOf(around, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")
  const address = path === undefined
    ? variableOf(around, "AWS_CONTAINER_CREDENTIALS_FULL_URI")
    : `http://${ecsAgent}${path}`
  return address !== undefined ? fromContainer(around, address) : Effect.fail(
    new InvalidRequest({
      message: "the backup's bucket needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, " +
        "give the container a role, or pass backup.credentials. Profiles and the roles of EC2 machines are not " +
        'read: to use one for a command, first run eval "$(aws configure export-credentials --format env)"'
    })
  )
}
