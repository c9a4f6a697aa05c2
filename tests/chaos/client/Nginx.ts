/** nginx before the nodes, with its default retries and time-outs. One port passes upgrades on, the other does not. */
import { isAlive, start, until, Violation } from "@distkv/harness"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { patienceMs } from "../replicas/Fleet.ts"
import type { Host, Hosts } from "../replicas/Hosts.ts"

export const nginxPorts = { upgrading: 8080, plain: 8081 } as const

const upgrade = `proxy_http_version 1.1;
      proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection $http_connection;`

/** By default, nginx avoids a failed node for 10 s. Faults follow each other faster, so it would be left with none. */
const describeServer = (port: number, urls: ReadonlyArray<string>, lines: string): string => `
  upstream nodes${port} { ${urls.map((url) => `server ${new URL(url).host} fail_timeout=2s;`).join(" ")} }
  server {
    listen ${port};
    location / {
      proxy_pass http://nodes${port};
      proxy_buffering off;
      ${lines}
    }
  }`

const describeAll = (urls: ReadonlyArray<string>): string =>
  `daemon off;
master_process off;
user root;
pid nginx.pid;
events {}
http {
  log_format short '$time_iso8601 $server_port $status $request_time $request $upstream_addr $upstream_status';
  access_log nginx-access.log short;
  ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path nginx-temp;`).join(" ")}
  ${describeServer(nginxPorts.upgrading, urls, upgrade)}
  ${describeServer(nginxPorts.plain, urls, "")}
}
`

export const startNginx = async (
  directory: string,
  hosts: Hosts,
  host: Host,
  urls: ReadonlyArray<string>
): Promise<void> => {
  const [config, log] = [join(directory, "nginx.conf"), join(directory, "nginx.log")]
  writeFileSync(config, describeAll(urls))
  const command = hosts.at(host, directory, ["nginx", "-p", directory, "-c", config, "-e", "stderr"])
  const child = start(command, log, { ipc: false })
  await until("nginx serves", patienceMs, async () => {
    if (!isAlive(child)) throw new Violation(`nginx ended: ${readFileSync(log, "utf8")}`)
    return (await fetch(`http://${host.ip}:${nginxPorts.plain}/readyz`)).ok || undefined
  })
}

/** The WebSockets that nginx has carried. It logs each when it closes. */
export const countUpgrades = (directory: string): number =>
  readFileSync(join(directory, "nginx-access.log"), "utf8").split(` ${nginxPorts.upgrading} 101 `).length - 1
