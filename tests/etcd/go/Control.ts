/** Starts and stops stores for a Go test, whose cluster (`cluster.go`) asks for that over HTTP. */
import { describeError } from "@distkv/harness"
import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { json } from "node:stream/consumers"
import { type Product, type Settings, startStore, type Store } from "../stores/Store.ts"

type Order =
  | { readonly action: "create"; readonly settings: Settings }
  | { readonly action: "launch" | "stop"; readonly address: string }

/** Provides the URL for orders while `use` runs. Closes the stores afterwards, also if the test has crashed. */
export const withControl = async <A>(
  product: Product,
  folder: string,
  use: (url: string) => Promise<A>
): Promise<A> => {
  const stores: Array<Promise<Store>> = []
  const obey = async (order: Order): Promise<ReadonlyArray<string>> => {
    if (order.action === "create") {
      const store = startStore(product, join(folder, String(stores.length)), order.settings)
      stores.push(store)
      return (await store).members.map(({ address }) => address)
    }
    for (const store of await Promise.all(stores)) {
      const member = store.members.find(({ address }) => address === order.address)
      if (member !== undefined) await store[order.action](member)
    }
    return []
  }
  const server = createServer((request, response) => {
    json(request).then((order) => obey(order as Order)).then(
      (addresses) => response.end(JSON.stringify(addresses)),
      (error: unknown) => response.writeHead(500).end(describeError(error))
    )
  }).listen(0, "127.0.0.1")
  await once(server, "listening")
  try {
    return await use(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  } finally {
    server.close().closeAllConnections()
    for (const store of stores) await (await store).close()
  }
}
