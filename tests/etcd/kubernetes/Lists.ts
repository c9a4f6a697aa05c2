/** Checks of lists and watches. */
import { eventually, expectSame, expectTrue, Mismatch } from "../Judge.ts"
import { type Api, configMap, countFrom, describeConfigMap, inNamespace, type Resource, type Watch } from "./Api.ts"
import type { ControlPlane } from "./ControlPlane.ts"

const [objects, pages] = [inNamespace("objects", "configmaps"), inNamespace("pages", "configmaps")]
const pageNames = countFrom(1000, 300).map((i) => `p${i}`)

const paged = (name: string, value: number): object => configMap(name, value, { labels: { paged: "" } })

export const fillPages = async ({ cached }: ControlPlane): Promise<void> => {
  const names = pageNames.values()
  await Promise.all(
    countFrom(0, 8).map(async () => {
      for (const name of names) await cached.send("POST", pages, paged(name, 1))
    })
  )
}

export const readPages = async (api: Api): Promise<void> => {
  const first = await api.get(`${pages}?limit=50`)
  expectSame(first.metadata.remainingItemCount, 250)
  // The following pages must show none of these changes.
  await api.send("POST", pages, configMap("p1200x", 1))
  await api.send("DELETE", `${pages}/p1250`)
  await api.send("PUT", `${pages}/p1299`, paged("p1299", 2))
  const all = [first]
  for (let next = first.metadata.continue; next !== undefined; next = all.at(-1)?.metadata.continue) {
    all.push(await api.get(`${pages}?limit=50&continue=${next}`))
  }
  expectSame(all.flatMap(({ items }) => items.map(describeConfigMap)), pageNames.map((name) => `${name}=1`))
  expectSame(all.map(({ metadata }) => metadata.resourceVersion), Array(6).fill(first.metadata.resourceVersion))
  await api.send("DELETE", `${pages}/p1200x`)
  await api.send("POST", pages, paged("p1250", 1))
  await api.send("PUT", `${pages}/p1299`, paged("p1299", 1))
}

/** Requests that work until their revision is compacted. */
export interface Past {
  readonly version: string
  readonly list: string
  readonly page: string
}

const findPast = ({ items }: Resource): string | undefined =>
  items.find(({ metadata }) => metadata.name === "past")?.data?.["v"]

export const listThePast = async ({ direct }: ControlPlane): Promise<Past> => {
  await direct.send("POST", objects, configMap("past", "before"))
  const version = (await direct.get(objects)).metadata.resourceVersion
  const list = `${objects}?resourceVersion=${version}&resourceVersionMatch=Exact`
  const page = `${pages}?limit=1&continue=${(await direct.get(`${pages}?limit=1`)).metadata.continue}`
  await direct.send("PUT", `${objects}/past`, configMap("past", "after"))
  expectSame(findPast(await direct.get(list)), "before")
  return { version, list, page }
}

export const listTheFuture = ({ direct }: ControlPlane): Promise<void> =>
  direct.expectStatus(504, "GET", `${objects}?resourceVersion=9000000000000000&resourceVersionMatch=NotOlderThan`)

export const listFreshWrites = async ({ cached, direct }: ControlPlane): Promise<void> => {
  for (const i of countFrom(1, 20)) {
    await direct.send("PUT", `${objects}/past`, configMap("past", i))
    expectSame(findPast(await cached.get(objects)), String(i))
    // No secret has changed, so their cache reaches the new revision only if the store tells of progress.
    expectSame((await cached.get(inNamespace("objects", "secrets"))).items.length, 1)
  }
}

const expectEvents = (watch: Watch, expected: ReadonlyArray<string>): Promise<void> =>
  eventually("the watch has its events", () => expectSame(watch.seen, expected)).finally(watch.close)

export const watchChanges = async ({ cached, direct }: ControlPlane): Promise<void> => {
  const path = inNamespace("watches", "configmaps")
  const since = (await direct.get(path)).metadata.resourceVersion
  const live = [await cached.watch(path, since), await direct.watch(path, since)]
  await cached.send("POST", path, configMap("w", 1))
  await direct.send("PUT", `${path}/w`, configMap("w", 2))
  await cached.send("PUT", `${path}/w`, configMap("w", 3))
  await direct.send("DELETE", `${path}/w`)
  for (const watch of [...live, await direct.watch(path, since)]) {
    await expectEvents(watch, ["ADDED w=1", "MODIFIED w=2", "MODIFIED w=3", "DELETED w=3"])
  }
}

export const writeThroughFailover = async ({ cached, direct, store }: ControlPlane): Promise<void> => {
  const path = inNamespace("series", "configmaps")
  const watch = await cached.watch(path, (await direct.get(path)).metadata.resourceVersion)
  const names = countFrom(100, 60).map((i) => `s${i}`)
  const create = async (some: ReadonlyArray<string>): Promise<void> => {
    for (const name of some) {
      await eventually(`${name} is created`, async () => {
        // 409 tells that an earlier attempt took effect.
        const { body, status } = await direct.attempt("POST", path, configMap(name, 1))
        if (status !== 201 && status !== 409) throw new Mismatch(body)
      })
    }
  }
  await create(names.slice(0, 20))
  const killed = store.killLeader()
  await Promise.all([killed, create(names.slice(20, 40))])
  await create(names.slice(40))
  await expectEvents(watch, names.map((name) => `ADDED ${name}=1`))
}

export const awaitCompaction = async ({ direct }: ControlPlane, past: Past | undefined): Promise<void> => {
  if (past === undefined) throw new Mismatch("the list at an old version has failed before")
  for (const path of [past.list, past.page]) await eventually("it is gone", () => direct.expectStatus(410, "GET", path))
  await expectEvents(await direct.watch(objects, String(Number(past.version) - 1)), ["ERROR 410"])
}

/**
 * An API server serves consistent lists from its cache only if the store tells a version whose progress answers are
 * known to be right. If they do not come, it waits for 3 s and then asks the store.
 */
export const countConsistentLists = async ({ cached }: ControlPlane): Promise<void> => {
  let [served, missed] = [0, 0]
  for (
    const line of (await cached.readText("/metrics")).match(/^apiserver_watch_cache_consistent_read_total.*/gm) ?? []
  ) {
    const count = Number(line.split(" ").at(-1))
    if (line.includes(`fallback="false"`) && line.includes(`success="true"`)) served += count
    else missed += count
  }
  expectTrue(served > 0 && missed * 10 <= served, `${served} lists came from the cache, and ${missed} did not`)
}

export const readPagedObjects = async ({ cached }: ControlPlane): Promise<ReadonlyArray<Resource>> => {
  const { items } = await cached.get(`${pages}?labelSelector=paged`)
  expectSame(items.length, pageNames.length)
  return items
}
