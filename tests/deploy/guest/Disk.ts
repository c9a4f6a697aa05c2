/** Makes the guest's disk, which has the build's context in `~/deploy`. */
import { readOutput, releases } from "@distkv/harness"
import { cpSync, readFileSync, realpathSync, rmSync, symlinkSync } from "node:fs"
import { join } from "node:path"
import { version } from "../Run.ts"
import { makeBaseImages } from "./BaseImages.ts"
import { copyTree, installProgram, writeFiles } from "./Files.ts"
import { installRelease, makeGuestSystem } from "./Systems.ts"

/** The release in `/opt/old`. The current program is in `/opt/new`. */
export const oldRelease: string = [...releases.keys()].at(-1)!

const unusedUnits = ["timers.target", "getty.target", "apparmor.service", "ldconfig.service", "e2scrub_reap.service"]

export const readScript = (name: string): string => readFileSync(join(import.meta.dirname, name), "utf8")

const configure = (root: string): void => {
  writeFiles(root, {
    "etc/hostname": "guest",
    "etc/hosts": "127.0.0.1 localhost guest",
    // Unknown names go to the guest's own bridge, and not to Docker's default servers.
    "etc/docker/daemon.json": JSON.stringify({ bip: "172.17.0.1/16", dns: ["172.17.0.1"] }),
    "etc/systemd/system/serial-shell.service": "[Service]\nExecStart=serial-shell",
    "usr/sbin/serial-shell": readScript("serial-shell.sh"),
    "usr/sbin/start-machines": readScript("start-machines.sh")
  })
  const units = join(root, "etc/systemd/system")
  symlinkSync("../serial-shell.service", join(units, "multi-user.target.wants/serial-shell.service"))
  for (const unit of unusedUnits) symlinkSync("/dev/null", join(units, unit))
  // Docker and Kubernetes start these when they need them.
  for (const name of ["containerd", "etcd"]) rmSync(join(units, `multi-user.target.wants/${name}.service`))
}

/** Adds what some checks need to the guest's files in `root`. */
export type AddFiles = (root: string, context: string) => Promise<void>

/** Adds the old release, and the base images. */
export const addForDockerAndSystemd: AddFiles = async (root, context) => {
  await copyTree(await installRelease(oldRelease), join(root, "opt/old"))
  cpSync(process.execPath, join(root, "opt/old/local/bin/node"))
  await makeBaseImages(join(root, "root/base-images.tar"), context, join(root, "opt/new/local"))
}

/** Writes the files `disk`, `vmlinuz` and `initrd.img` into `directory`. */
export const makeDisk = async (directory: string, context: string, addFiles: AddFiles): Promise<void> => {
  const root = join(directory, "root")
  const installed = join(root, "opt/new/local")
  await copyTree(await makeGuestSystem(), root)
  configure(root)
  await copyTree(context, join(root, "root/deploy"))
  await installProgram(installed, join(context, "packed", `distkv-${version}.tgz`))
  cpSync(process.execPath, join(installed, "bin/node"))
  for (const name of ["node", "distkv"]) symlinkSync(`/opt/new/local/bin/${name}`, join(root, "usr/local/bin", name))
  await addFiles(root, context)
  for (const name of ["vmlinuz", "initrd.img"]) cpSync(realpathSync(join(root, name)), join(directory, name))
  await readOutput(["mke2fs", "-q", "-F", "-t", "ext4", "-d", root, join(directory, "disk"), "16G"])
  rmSync(root, { recursive: true })
}
