import { ServerLayer } from "distkv/server"

export const server = (dataDir: string, raftPort: number, httpPort: number, join?: ReadonlyArray<string>) =>
  ServerLayer.layer({
    dataDir,
    raft: { host: "127.0.0.1", port: raftPort },
    http: { host: "127.0.0.1", port: httpPort },
    bootstrap: join === undefined,
    join
  })
