/** etcd's Watch service. */
import { duplex, type Method } from "../calls/Method.ts"
import { WatchStream } from "./WatchStream.ts"

export const watchMethods: ReadonlyArray<Method> = [
  duplex({
    path: "/etcdserverpb.Watch/Watch",
    json: ["/watch"],
    request: "WatchRequest",
    response: "WatchResponse",
    role: "read",
    pool: "watches",
    open: (call) => new WatchStream(call)
  })
]
