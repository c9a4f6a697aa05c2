// Preloaded into a node by `check --prove`. It adds a fixed processor time to each HTTP request.
import { subscribe } from "node:diagnostics_channel"

const micros = Number(process.env["BENCH_BURN_MICROS"] ?? "0")

subscribe("http.server.request.start", () => {
  const until = performance.now() + micros / 1000
  while (performance.now() < until);
})
