/** Carries out the Dockerfile in a directory. An instruction that is not implemented here is an error. */
import { readOutput, system } from "@distkv/harness"
import assert from "node:assert/strict"
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, realpathSync, symlinkSync } from "node:fs"
import { basename, dirname, join, matchesGlob } from "node:path"
import { deployFolder, repository, version } from "./Run.ts"
import { enterRoot, type Environment, type User } from "./Sandbox.ts"

export interface Image {
  /** The name under which the other files expect the image. */
  readonly tag: string
  readonly root: string
  env: Environment
  user: User
  entrypoint: ReadonlyArray<string>
  command: ReadonlyArray<string>
  healthcheck: ReadonlyArray<string>
}

/** Both in Node's image and in systemd. */
export const searchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

const packScript = join(repository, "scripts/pack.mjs")

const readLines = (context: string, file: string): ReadonlyArray<string> =>
  readFileSync(join(context, file), "utf8").replaceAll("\\\n", "").split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"))

/** The last pattern of `.dockerignore` that matches the path or its folder decides. */
const isInContext = (context: string, path: string): boolean =>
  readLines(context, ".dockerignore").findLast((line) =>
    [path, dirname(path)].some((one) => matchesGlob(one, line.replace(/^!/, "")))
  )?.startsWith("!") ?? true

/** Debian's files are those of this machine. For Node's image, this Node and this machine's npm are added. */
const makeBase = (root: string, base: string): void => {
  for (const folder of ["usr/local/bin", "etc", "run", "tmp"]) mkdirSync(join(root, folder), { recursive: true })
  if (base === "debian:12-slim") return
  assert.equal(base, `node:${Number.parseInt(process.versions.node, 10)}-slim`)
  cpSync(process.execPath, join(root, "usr/local/bin/node"))
  const npm = join(realpathSync(system("sh", "-c", "command -v npm").trim()), "../..")
  cpSync(npm, join(root, "usr/local/lib/node_modules/npm"), { recursive: true })
  symlinkSync("../lib/node_modules/npm/bin/npm-cli.js", join(root, "usr/local/bin/npm"))
}

const findSource = (context: string, pattern: string): string => {
  const [source, ...others] = globSync(pattern, { cwd: context }).filter((path) => isInContext(context, path))
  assert(source !== undefined && others.length === 0, `${pattern} must match one file of the build's context`)
  return join(context, source)
}

const copy = (root: string, context: string, [pattern = "", target = ""]: ReadonlyArray<string>): void => {
  const source = findSource(context, pattern)
  cpSync(source, join(root, target, target.endsWith("/") ? basename(source) : ""))
}

const unpack = (root: string, context: string, [pattern = "", target = ""]: ReadonlyArray<string>): void => {
  mkdirSync(join(root, target), { recursive: true })
  system("tar", "-xzf", findSource(context, pattern), "-C", join(root, target))
}

const aptInstall = /^apt-get update && apt-get install --yes --no-install-recommends ([\w .+-]+) && rm -r \S+$/

/** Stands in for `apt-get install`, since the image has this machine's packages. */
const requirePackages = (names: string): void => {
  for (const name of names.split(" ")) {
    assert.match(system("dpkg-query", "--status", name), /^Status: .* installed$/m, `install ${name} on this machine`)
  }
}

/** The command reaches the npm registry as this machine does. */
const run = async ({ env, root }: Image, script: string): Promise<void> => {
  const settings = system("npm", "config", "get", "userconfig").trim()
  const mounts = ["/etc", "/run/systemd/resolve", settings, process.env["NODE_EXTRA_CA_CERTS"] ?? ""]
    .filter((path) => existsSync(path) && !path.startsWith("/etc/")).map((path) => ({ source: path, target: path }))
  const inherited = Object.entries(process.env).filter(([name]) =>
    /proxy$|_CA_CERTS$|^npm_config_registry$/i.test(name)
  )
  await readOutput([...enterRoot(root, mounts), "env", `PATH=${searchPath}`, "sh", "-c", script], {
    env: { ...Object.fromEntries(inherited), ...env, PATH: process.env["PATH"], npm_config_userconfig: settings }
  })
}

const follow = async (image: Image, context: string, instruction: string, rest: string): Promise<void> => {
  switch (instruction) {
    case "FROM":
      return makeBase(image.root, rest)
    case "COPY":
      return copy(image.root, context, rest.split(" "))
    case "ADD":
      return unpack(image.root, context, rest.split(" "))
    case "RUN": {
      const packages = aptInstall.exec(rest)?.[1]
      return packages === undefined ? run(image, rest) : requirePackages(packages)
    }
    case "USER": {
      const [uid = Number.NaN, gid = Number.NaN] = rest.split(":").map(Number)
      image.user = { uid, gid }
      return
    }
    case "ENV":
      image.env = { ...image.env, ...Object.fromEntries(rest.split(" ").map((pair) => pair.split("="))) }
      return
    case "HEALTHCHECK":
      image.healthcheck = JSON.parse(rest.replace(/^.* CMD /, ""))
      return
    case "ENTRYPOINT":
      image.entrypoint = JSON.parse(rest)
      return
    case "CMD":
      image.command = JSON.parse(rest)
      return
    default:
      assert(["EXPOSE", "VOLUME"].includes(instruction), `the check does not know the instruction ${instruction}`)
  }
}

/** Makes a build's context in `directory`, with the packages in `packed`, or else with new ones. */
export const makeContext = async (directory: string, packed: string | undefined): Promise<string> => {
  const context = join(directory, "context")
  cpSync(deployFolder, context, { recursive: true, filter: (path) => !/\/(check|packed|secrets)$/.test(path) })
  const target = join(context, "packed")
  if (packed === undefined) await readOutput([process.execPath, packScript, "--to", target])
  else cpSync(packed, target, { recursive: true })
  for (const folder of ["service", "run"]) {
    cpSync(target, join(context, folder, "packed"), { recursive: true })
    assert(!isInContext(join(context, folder), "data/identity.json"), ".dockerignore must leave out the data")
  }
  assert(!isInContext(context, "secrets/secret"), ".dockerignore must leave out the secrets")
  assert(!isInContext(join(context, "run"), "secrets/secret"), ".dockerignore must leave out the secrets")
  return context
}

/** Adds the standalone folder to the context of the Python image. It is packed unless it came with the packages. */
export const addStandalone = async (context: string): Promise<void> => {
  const [packed, python] = [join(context, "packed"), join(context, "run", "python")]
  if (globSync("*.tar.gz", { cwd: packed }).length === 0) {
    await readOutput([process.execPath, packScript, "--standalone", "--to", packed])
  }
  cpSync(packed, join(python, "packed"), { recursive: true })
  assert(!isInContext(python, "raft/identity.json"), ".dockerignore must leave out the data")
}

export const buildImage = async (directory: string, context: string, name: string): Promise<Image> => {
  const image: Image = {
    tag: `${name}:${version}`,
    root: join(directory, "image"),
    env: { PATH: searchPath },
    user: { uid: 0, gid: 0 },
    entrypoint: [],
    command: [],
    healthcheck: []
  }
  for (const line of readLines(context, "Dockerfile")) {
    const [, instruction = line, rest = ""] = /^(\w+) (.*)$/.exec(line) ?? []
    await follow(image, context, instruction, rest)
  }
  return image
}
