/** The checks on a real systemd, Docker and kubelet, and the machines that they get. */
import { programIn, system } from "@distkv/harness"
import assert from "node:assert/strict"
import { cpSync, existsSync, mkdirSync } from "node:fs"
import { join } from "node:path"
import { type AddFiles, addForDockerAndSystemd, makeDisk } from "../guest/Disk.ts"
import { writeFiles } from "../guest/Files.ts"
import { Guest } from "../guest/Guest.ts"
import { addKubernetes } from "../guest/Kubernetes.ts"
import { addStandalone } from "../Image.ts"
import { type Check, once, repository, step } from "../Run.ts"
import { checkComposeServers } from "./ComposeServers.ts"
import { checkImages } from "./Images.ts"
import { hasLocalDocker, useLocalDocker } from "./LocalDocker.ts"
import type { Machine } from "./Machine.ts"
import { checkPowerCut } from "./PowerCut.ts"
import { checkStatefulSet } from "./StatefulSet.ts"
import { checkUnit } from "./Unit.ts"

const completeContext = async (context: string): Promise<string> => {
  await addStandalone(context)
  cpSync(join(import.meta.dirname, "programs"), join(context, "programs"), { recursive: true })
  for (const folder of ["secrets", "run/secrets"]) mkdirSync(join(context, folder), { mode: 0o700 })
  for (const file of ["secrets/secret", "secrets/operator-token", "run/secrets/secret"]) {
    writeFiles(context, { [file]: system(process.execPath, programIn(repository), "secret").trim() })
  }
  return context
}

/** The guest in `lastingGuest` stays on after the run, and is used even if this machine has Docker. */
export const listRealChecks = (
  getDirectory: () => string,
  getContext: () => Promise<string>,
  lastingGuest: string | undefined
): ReadonlyArray<readonly [string, Check]> => {
  const getFiles = once(async () => completeContext(await getContext()))
  const openGuest = async (kind: string, addFiles: AddFiles, getDeploy: () => Promise<string>): Promise<Guest> => {
    const directory = lastingGuest ?? join(getDirectory(), `guest-${kind}`)
    const guest = new Guest(directory, { staysOn: lastingGuest !== undefined })
    if (guest.isOn()) {
      assert(existsSync(join(directory, kind)), `the guest in ${directory} lacks ${kind}: give --guest a new directory`)
      return guest
    }
    // This fails for an existing directory, whose files could be the user's.
    mkdirSync(directory, { mode: 0o700 })
    writeFiles(directory, { [kind]: "" })
    const context = await getDeploy()
    await step("the guest's disk is made", () => makeDisk(directory, context, addFiles))
    await step("the guest boots", () => guest.boot())
    return guest
  }
  const getGuest = once(() => openGuest("docker", addForDockerAndSystemd, getFiles))
  const getGuestWithImages = once(async () => {
    const guest = await getGuest()
    const load = "docker image inspect debian:12-slim > /dev/null || docker load --input ~/base-images.tar"
    await step("the guest's Docker has the base images", () => guest.run(load))
    return guest
  })
  const isLocal = lastingGuest === undefined && hasLocalDocker()
  const getDocker: () => Promise<Machine> = isLocal
    ? once(async () => useLocalDocker(await getFiles()))
    : getGuestWithImages
  const forGuest = ["apt-get", "debootstrap", "mke2fs", "npm", "qemu-system-x86_64", "unshare"]
  const forDocker = isLocal ? ["curl", "npm", "setpriv"] : forGuest
  return [
    ["real-systemd", { programs: forGuest, run: async () => checkUnit(await getGuest()) }],
    ["real-compose", { programs: forDocker, run: async () => checkComposeServers(await getDocker()) }],
    ["real-images", { programs: forDocker, run: async () => checkImages(await getDocker()) }],
    ["real-power-cut", { programs: forGuest, run: async () => checkPowerCut(await getGuestWithImages()) }],
    ["real-kubernetes", {
      programs: [...forGuest, "bwrap", "micromamba", "openssl"],
      // It has a guest of its own, because Docker drops the packets between pods.
      run: async () => checkStatefulSet(await openGuest("kubernetes", addKubernetes, getContext))
    }]
  ]
}
