/** An unmodified Kubernetes control plane, with a client certificate as its credential. */
import { installFromConda, readOutput } from "@distkv/harness"
import { join } from "node:path"
import { eventually, expectSame, type Judge, type Score } from "../Judge.ts"
import { withStore } from "../stores/Store.ts"
import * as Controllers from "./Controllers.ts"
import { type ControlPlane, prepareControlPlane } from "./ControlPlane.ts"
import * as Lists from "./Lists.ts"
import * as Objects from "./Objects.ts"

const startApiServer = (plane: ControlPlane, part: "cached" | "direct"): Promise<string> => {
  plane.launch(part)
  return eventually("the API server is ready", () => plane[part].readText("/readyz"))
}

const restartApiServer = async (plane: ControlPlane): Promise<void> => {
  const before = await Lists.readPagedObjects(plane)
  for (const part of ["controllers", "scheduler", "cached"] as const) await plane.kill(part)
  await startApiServer(plane, "cached")
  expectSame(await Lists.readPagedObjects(plane), before)
}

const runChecks = async (score: Score, plane: ControlPlane): Promise<void> => {
  const check = (description: string, run: (plane: ControlPlane) => Promise<unknown>): Promise<boolean> =>
    score.check(description, () => run(plane))
  let past: Lists.Past | undefined

  if (!await check("an API server becomes ready", () => startApiServer(plane, "cached"))) return
  if (!await check("a second one, without watch cache, becomes ready", () => startApiServer(plane, "direct"))) return
  await check("namespaces are created", Objects.createNamespaces)
  await check("config maps: create, update, conflicts, delete", Objects.provokeConflicts)
  await check("a secret of random bytes comes back unchanged", Objects.storeSecret)
  await check("a name beyond ASCII is stored", Objects.storeOddName)
  await check("20 concurrent patches through both servers all take effect", Objects.patchConcurrently)
  await check("a custom resource is established and serves objects", Objects.defineResource)
  await check("an object of 1.4 MB is stored, changed and watched", Objects.storeLargeObject)
  await check("an object of 1.9 MB is refused as too large", Objects.refuseHugeObject)
  await check("300 config maps are created", Lists.fillPages)
  await check("pages from the store show one revision while it changes", () => Lists.readPages(plane.direct))
  await check("pages through the watch cache do too", () => Lists.readPages(plane.cached))
  await check("a list at an exact old version shows the old value", async () => past = await Lists.listThePast(plane))
  await check("a list at a future version is refused", Lists.listTheFuture)
  await check("a list on one server shows the write just made on the other", Lists.listFreshWrites)
  await check("watches, live and from the past, see each change once and in order", Lists.watchChanges)
  await check("60 writes in series all reach a watch, while the store's leader is killed", Lists.writeThroughFailover)
  await check("an event ends with its ttl, and not before", Objects.expireEvent)
  await check("controller manager and scheduler take and renew their leases", Controllers.electLeaders)
  await check("a deployment becomes a replica set and 5 scheduled pods", Controllers.deploy)
  await check("a new image and 20 replicas replace them", Controllers.rollOut)
  await check("services get different addresses", Controllers.createServices)
  await check("a new controller manager takes over from a killed one", Controllers.replaceControllers)
  await check("the garbage collector removes replica sets and pods", Controllers.collectGarbage)
  await check("after compaction, old lists, pages and watches are 410 Gone", () => Lists.awaitCompaction(plane, past))
  await check("a deleted namespace is emptied and removed", Controllers.deleteNamespace)
  await check("consistent lists come from the cache, and rarely wait in vain for progress", Lists.countConsistentLists)
  await check("a restarted API server shows the same objects", restartApiServer)
}

export const kubernetes: Judge = {
  name: "kubernetes",
  about: "two API servers, the controller manager and the scheduler",
  install: () => installFromConda("kubernetes", ["kubernetes-server=1.34"]),
  run: ({ folder, product, score }) =>
    withStore(product, join(folder, "store"), { size: 3, credentials: "certificate" }, async (store) => {
      score.note("note", (await readOutput(["kube-apiserver", "--version"])).trim())
      await runChecks(score, await prepareControlPlane(folder, store))
    })
}
