/** Checks of single objects. */
import { randomBytes } from "node:crypto"
import { eventually, expectSame, expectTrue } from "../Judge.ts"
import { configMap, countFrom, inNamespace } from "./Api.ts"
import { type ControlPlane, eventSeconds } from "./ControlPlane.ts"

const configMaps = inNamespace("objects", "configmaps")
const widgets = inNamespace("objects", "widgets", "/apis/example.com/v1")

export const createNamespaces = async ({ cached, direct }: ControlPlane): Promise<void> => {
  for (const name of ["objects", "pages", "watches", "series", "apps"]) {
    await cached.send("POST", "/api/v1/namespaces", { metadata: { name } })
  }
  expectSame((await direct.get("/api/v1/namespaces/objects")).status?.phase, "Active")
}

export const provokeConflicts = async ({ cached, direct }: ControlPlane): Promise<void> => {
  const { resourceVersion } = (await cached.send("POST", configMaps, configMap("a", 1))).metadata
  await direct.expectStatus(409, "POST", configMaps, configMap("a", 1))
  await direct.send("PUT", `${configMaps}/a`, configMap("a", 2, { resourceVersion }))
  await cached.expectStatus(409, "PUT", `${configMaps}/a`, configMap("a", 3, { resourceVersion }))
  expectSame((await cached.get(`${configMaps}/a`)).data, { v: "2" })
  await cached.send("DELETE", `${configMaps}/a`)
  await direct.expectStatus(404, "GET", `${configMaps}/a`)
}

export const storeSecret = async ({ cached, direct }: ControlPlane): Promise<void> => {
  const [secrets, data] = [inNamespace("objects", "secrets"), { bytes: randomBytes(100_000).toString("base64") }]
  await cached.send("POST", secrets, { metadata: { name: "random" }, data })
  expectSame((await direct.get(`${secrets}/random`)).data, data)
}

export const storeOddName = async ({ cached, direct }: ControlPlane): Promise<void> => {
  const [roles, name] = ["/apis/rbac.authorization.k8s.io/v1/clusterroles", "größe ¿:鍵"]
  await cached.send("POST", roles, { metadata: { name } })
  const names = (await direct.get(roles)).items.map(({ metadata }) => metadata.name)
  expectSame(names.filter((one) => one.startsWith("grö")), [name])
}

export const patchConcurrently = async ({ cached, direct }: ControlPlane): Promise<void> => {
  const path = `${configMaps}/shared`
  await cached.send("POST", configMaps, configMap("shared", 0))
  await Promise.all(
    countFrom(1, 20).map((i) => (i % 2 === 0 ? cached : direct).send("PATCH", path, { data: { [`k${i}`]: "" } }))
  )
  expectSame(Object.keys((await direct.get(path)).data ?? {}).length, 21)
}

const makeWidget = (name: string, bytes: number) => ({
  apiVersion: "example.com/v1",
  kind: "Widget",
  metadata: { name },
  text: randomBytes(bytes / 2).toString("hex")
})

export const defineResource = async ({ cached, direct }: ControlPlane): Promise<void> => {
  const schema = { openAPIV3Schema: { type: "object", properties: { text: { type: "string" } } } }
  await cached.send("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
    metadata: { name: "widgets.example.com" },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "widgets", kind: "Widget" },
      versions: [{ name: "v1", served: true, storage: true, schema }]
    }
  })
  for (const api of [cached, direct]) await eventually("widgets are served", () => api.get(widgets))
  const widget = makeWidget("small", 10)
  await cached.send("POST", widgets, widget)
  expectSame((await direct.get(`${widgets}/small`)).text, widget.text)
}

export const storeLargeObject = async ({ cached, direct }: ControlPlane): Promise<void> => {
  const [path, widget, labels] = [`${widgets}/large`, makeWidget("large", 1_400_000), { changed: "yes" }]
  await cached.send("POST", widgets, widget)
  // The event of this change carries the value twice: the new one and the previous one.
  await cached.send("PATCH", path, { metadata: { labels } })
  expectSame((await direct.get(path)).text, widget.text)
  await eventually(
    "the cache has the change",
    async () => expectSame((await cached.get(`${path}?resourceVersion=0`)).metadata.labels, labels)
  )
}

export const refuseHugeObject = async ({ cached, direct }: ControlPlane): Promise<void> => {
  const { body } = await cached.attempt("POST", widgets, makeWidget("huge", 1_900_000))
  expectTrue(body.includes("too large"), `the answer is ${body.slice(0, 300)}`)
  await direct.expectStatus(404, "GET", `${widgets}/huge`)
}

export const expireEvent = async ({ cached, direct }: ControlPlane): Promise<void> => {
  const [events, began] = [inNamespace("objects", "events"), performance.now()]
  await cached.send("POST", events, { metadata: { name: "brief" }, involvedObject: { namespace: "objects" } })
  await direct.get(`${events}/brief`)
  await eventually("the event is gone", () => direct.expectStatus(404, "GET", `${events}/brief`))
  const seconds = (performance.now() - began) / 1000
  expectTrue(seconds >= eventSeconds, `it was gone after ${seconds} s`)
}
