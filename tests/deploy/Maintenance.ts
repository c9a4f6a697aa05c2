/** The maintenance pod of the runbooks, whose root is read-only. */
import { readOutput } from "@distkv/harness"
import assert from "node:assert/strict"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { ControlPlane } from "./ControlPlane.ts"
import type { Site } from "./Deployment.ts"
import { describePod } from "./Kubelet.ts"
import { deployFolder, step } from "./Run.ts"
import { enter, type Environment } from "./Sandbox.ts"

/** `variables` open the bucket at `url`, whose backup must include the `moment`. */
export const checkMaintenance = (
  site: Site,
  kubectl: ControlPlane["kubectl"],
  url: string,
  variables: Environment,
  moment: Date
): Promise<void> =>
  step("the maintenance pod takes the backup back to an earlier moment", async () => {
    const file = join(site.directory, "maintenance.yaml")
    const template = readFileSync(join(deployFolder, "kubernetes", "maintenance.yaml"), "utf8")
    writeFileSync(file, template.replace("IMAGE", site.image.tag).replace("REPLICA", "distkv-0"))
    const pod = await kubectl("create", "--filename", file, "--validate=strict", "--dry-run=server", "--output=json")
    const { prepare, sandbox } = describePod(site, JSON.parse(pod), {})
    prepare?.()
    const recover = ["distkv", "recover", url, "--at", moment.toISOString(), "--force-new-cluster"]
    const env = { ...sandbox.env, ...variables }
    const output = await readOutput(enter({ ...sandbox, env, namespace: site.network.hub }, recover))
    assert.match(output, /Replicas now start from .* with the data of revision/)
  })
