/**
 * Stands in for a container. A command runs as process 1 of its own namespaces, without privileges, in the image's
 * files, which are read-only. The programs and libraries of the base image are those of this machine.
 */
import type { Command } from "@distkv/harness"
import { existsSync, lstatSync, readFileSync, readlinkSync } from "node:fs"
import { dirname } from "node:path"

export type Environment = Readonly<Record<string, string>>

export interface Mount {
  readonly source: string
  readonly target: string
  readonly isWritable?: boolean
}

export interface User {
  readonly uid: number
  readonly gid: number
  /** A supplementary group. */
  readonly group?: number
}

export interface Sandbox {
  /** The directory with the image's files. */
  readonly root: string
  readonly namespace: string
  readonly hostname: string
  readonly user: User
  readonly env: Environment
  readonly mounts: ReadonlyArray<Mount>
}

const systemFolders = ["usr/bin", "usr/sbin", "usr/lib", "usr/lib64", "usr/share", "bin", "sbin", "lib", "lib64"]

const mountSystem = (root: string): ReadonlyArray<string> =>
  systemFolders.map((folder) => `/${folder}`).filter((path) => existsSync(path)).flatMap((path) => {
    if (!lstatSync(path).isSymbolicLink()) return ["--ro-bind", path, path]
    // An earlier command has made the link.
    return lstatSync(root + path, { throwIfNoEntry: false }) ? [] : ["--symlink", readlinkSync(path), path]
  })

/** The start of a command that runs as root in the image's files, and may change them. */
export const enterRoot = (root: string, mounts: ReadonlyArray<Mount>): Command => [
  // This ends the command with the check. bwrap alone cannot: it gives up the right to signal another user's process.
  "unshare",
  ...["--pid", "--mount-proc", "--kill-child"],
  ...["bwrap", "--unshare-pid", "--bind", root, "/", "--proc", "/proc", "--dev", "/dev", "--chdir", "/"],
  ...mountSystem(root),
  // Without `--dir`, only root could enter the folders above a mount.
  ...mounts.flatMap(({ target }) => ["--dir", dirname(target)]),
  ...mounts.flatMap(({ isWritable, source, target }) => [isWritable ? "--bind" : "--ro-bind", source, target])
]

/** The command that runs `command` in the sandbox. */
export const enter = (sandbox: Sandbox, command: ReadonlyArray<string>): Command => {
  const { env, hostname, mounts, namespace, root, user } = sandbox
  return [
    "ip",
    ...["netns", "exec", namespace],
    ...enterRoot(root, mounts),
    // A container can write there even if its root is read-only. The node needs that for its local socket.
    ...["--chmod", "1777", "/dev/shm"],
    ...["--remount-ro", "/", "--as-pid-1", "--unshare-uts", "--hostname", hostname, "--clearenv"],
    ...Object.entries(env).flatMap((variable) => ["--setenv", ...variable]),
    ...["setpriv", `--reuid=${user.uid}`, `--regid=${user.gid}`, "--bounding-set=-all", "--inh-caps=-all"],
    ...[user.group === undefined ? "--clear-groups" : `--groups=${user.group}`, "--no-new-privs"],
    ...command
  ]
}

const findChild = (pid: number): number =>
  Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8"), 10)

/** The id of the command's process, from that of the process that was started with `enter`. */
export const findCommand = (pid: number): number => findChild(findChild(pid))
