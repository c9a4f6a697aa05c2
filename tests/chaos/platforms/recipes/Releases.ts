/** The releases of the service in `shop`: projects that have installed a tarball. */
import { type Command, readOutput } from "@distkv/harness"
import { join, resolve } from "node:path"
import { installTarball, packCheckout, packRelease, withVersionsOf } from "../../client/Projects.ts"

/** A released version, or `current` or `next` for the version under test, the latter with Next.js. */
export type Release = string

const findProject = (directory: string, release: Release): string => join(directory, `shop-${release}`)

export const findCommand = (directory: string, release: Release, program: string = "main.mjs"): Command => {
  const project = findProject(directory, release)
  return release === "next"
    ? [process.execPath, join(project, "node_modules/.bin/next"), "start", project, "--port", "3000"]
    : [process.execPath, join(project, program)]
}

export const findDistkv = (directory: string): Command => [
  process.execPath,
  join(findProject(directory, "current"), "node_modules/.bin/distkv")
]

/** A tarball that is not given is packed. */
export const installReleases = async (
  directory: string,
  releases: ReadonlySet<Release>,
  given: { readonly tarball?: string; readonly releases?: string }
): Promise<void> => {
  let current = given.tarball
  for (const release of releases) {
    const project = findProject(directory, release)
    const tarball = release !== "current" && release !== "next"
      ? packRelease(join(directory, `packed-${release}`), release, given.releases)
      : current ??= packCheckout(join(directory, "packed"))
    installTarball(project, resolve(tarball), [
      // This leaves out Effect, which neither the Promise API nor the command line needs.
      "--legacy-peer-deps",
      ...withVersionsOf("examples", "express-session", "keyv"),
      ...release === "next" ? withVersionsOf("tests/toolchains/projects/next", "next", "react", "react-dom") : []
    ], join(import.meta.dirname, "shop"))
    if (release !== "next") continue
    const env = { ...process.env, NEXT_TELEMETRY_DISABLED: "1" }
    await readOutput([process.execPath, "node_modules/.bin/next", "build"], { cwd: project, env })
  }
}
