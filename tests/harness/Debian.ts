/** Debian's packages, unpacked instead of installed. This needs no root, and starts no service. */
import { globSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { fillOnce, needTool } from "./Cache.ts"
import { type Command, readOutput } from "./Processes.ts"
import { Violation } from "./Waiting.ts"

export interface Packages {
  readonly name: string
  /** A release of Debian. Default: that of this machine. */
  readonly release?: "bookworm" | "trixie"
  readonly packages: ReadonlyArray<string>
  /** The packages that they depend on: none, those that this machine lacks, or all. */
  readonly dependencies: "none" | "missing" | "all"
}

/** The mirror that this machine's apt uses. */
export const findMirror = async (): Promise<string> => {
  const targets = await readOutput(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"])
  const [mirror = ""] = targets.split("\n")
  if (mirror === "") throw new Violation("apt knows no mirror of Debian: use Debian, and run apt-get update")
  return mirror
}

const readOwnRelease = (): string =>
  /^VERSION_CODENAME=(\w+)/m.exec(readFileSync("/etc/os-release", "utf8"))?.[1] ?? "stable"

/** Downloads into `state`, with an apt whose sources, lists and caches are all in that folder. */
const download = async (state: string, { dependencies, packages, release }: Packages): Promise<string> => {
  const archives = join(state, "archives")
  for (const folder of [archives, join(state, "lists")]) mkdirSync(join(folder, "partial"), { recursive: true })
  const keyring = "[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]"
  const source = `deb ${keyring} ${await findMirror()} ${release ?? readOwnRelease()} main\n`
  writeFileSync(join(state, "sources.list"), source)
  writeFileSync(join(state, "status"), dependencies === "missing" ? readFileSync("/var/lib/dpkg/status") : "")
  const options = [
    `Dir::Etc::SourceList=${join(state, "sources.list")}`,
    "Dir::Etc::SourceParts=-",
    `Dir::State=${state}`,
    `Dir::State::status=${join(state, "status")}`,
    `Dir::Cache=${state}`,
    "Acquire::Languages=none"
  ].flatMap((option) => ["-o", option])
  const apt = (...args: ReadonlyArray<string>) => readOutput(["apt-get", ...options, ...args], { cwd: archives })
  await apt("update", "--error-on=any")
  await (dependencies === "none"
    ? apt("download", ...packages)
    : apt("install", "--download-only", "--yes", "--no-install-recommends", "--no-upgrade", ...packages))
  return archives
}

/** Returns the folder that stands for `/` in the packages. */
export const unpackFromDebian = (wanted: Packages): Promise<string> =>
  fillOnce(wanted.name, [wanted.release ?? "", wanted.dependencies, ...wanted.packages], async (root) => {
    for (const tool of ["apt-get", "dpkg"]) needTool(tool, `use Debian, since ${wanted.name} comes from its packages`)
    const state = join(root, "apt")
    const archives = await download(state, wanted)
    for (const file of readdirSync(archives).filter((name) => name.endsWith(".deb"))) {
      await readOutput(["dpkg", "-x", join(archives, file), root])
    }
    rmSync(state, { recursive: true })
  })

/** Unpacks packages, and returns the beginning of a command that tells Debian's Ruby and Python where they are. */
export const useDebian = async (name: string, packages: ReadonlyArray<string>): Promise<Command> => {
  const root = await unpackFromDebian({ name, packages, dependencies: "missing" })
  const find = (...patterns: Array<string>) => patterns.flatMap((one) => globSync(join(root, "usr", one))).join(":")
  const rubyFolders = ["lib/ruby", "lib/*-linux-gnu/ruby"].flatMap((one) => [`${one}/vendor_ruby`, `${one}/[0-9]*`])
  return [
    "env",
    `PATH=${find("bin", "sbin")}:/usr/bin:/usr/sbin`,
    `LD_LIBRARY_PATH=${find("lib/*-linux-gnu")}`,
    `RUBYLIB=${find(...rubyFolders, "lib/*-linux-gnu/ruby/vendor_ruby/[0-9]*")}`,
    `GEM_PATH=${find("share/rubygems-integration/*", "lib/*-linux-gnu/rubygems-integration/*", "lib/ruby/gems/*")}`,
    `PYTHONPATH=${find("lib/python3/dist-packages")}`
  ]
}
