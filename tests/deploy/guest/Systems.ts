/** The parts of the guest that no commit changes. They take minutes to make, so they are cached. */
import { checkOut, fillOnce, findMirror, readOutput } from "@distkv/harness"
import { globSync, rmSync } from "node:fs"
import { join } from "node:path"
import { copyTree, installProgram, writeFiles } from "./Files.ts"

/** These settings leave out the syncs, documents and drivers that the guest does not need. */
const settings = {
  "etc/dpkg/dpkg.cfg.d/small": "force-unsafe-io\npath-exclude=/usr/share/doc/*\npath-exclude=/usr/share/locale/*",
  "etc/initramfs-tools/conf.d/small": "MODULES=list",
  "usr/share/initramfs-tools/modules.d/disk": "virtio_pci\nvirtio_blk\next4"
}

const leftovers = ["usr/share/{doc,locale,info,man}", "var/cache/apt/archives/*.deb", "var/lib/apt/lists/*_*"]

const bootstrap = (release: string, packages: ReadonlyArray<string>): Promise<string> =>
  fillOnce(`system-${release}`, [...packages, ...Object.values(settings)], async (root) => {
    writeFiles(root, settings)
    // Its own namespaces keep an interrupted debootstrap from leaving mounts or processes behind.
    await readOutput([
      "unshare",
      ...["--pid", "--mount-proc", "--kill-child"],
      ...["debootstrap", "--variant=minbase", `--include=${packages.join()}`, release, root, await findMirror()]
    ])
    for (const path of globSync(leftovers, { cwd: root })) rmSync(join(root, path), { recursive: true })
    writeFiles(root, { "etc/apt/sources.list": "", "etc/resolv.conf": "nameserver 127.0.0.1" })
  })

/** Returns the root of Debian 13, with a kernel, systemd, Docker, and what Kubernetes needs beside its own programs. */
export const makeGuestSystem = (): Promise<string> =>
  bootstrap("trixie", [
    ...["linux-image-cloud-amd64", "systemd-sysv", "systemd-container", "dbus", "procps", "iproute2", "curl"],
    ...["openssh-server", "apparmor", "docker.io", "docker-cli", "docker-buildx", "docker-compose"],
    ...["etcd-server", "containernetworking-plugins", "catatonit"]
  ])

/** Returns the root of Debian 12, with the packages that the builds of images would download. */
export const makeImageSystem = (): Promise<string> => bootstrap("bookworm", ["python3-redis", "gunicorn"])

/** Returns a folder with a release's installed program in `local`, and its unit in `systemd`. */
export const installRelease = (version: string): Promise<string> =>
  fillOnce("release", [version], async (folder) => {
    const { remove, root } = checkOut(version)
    await readOutput(["npm", "run", "pack"], { cwd: root })
    await installProgram(join(folder, "local"), join(root, "packed", `distkv-${version}.tgz`))
    await copyTree(join(root, "deploy", "systemd"), join(folder, "systemd"))
    remove()
  })
