// Preloaded into each node. On request it collects all garbage, and reports the bytes of the objects and buffers that
// remain. Resident memory alone would mostly show when V8 last chose to collect.
process.on("message", (message) => {
  if (message !== "memory") return
  // Buffers are freed after the collection that finds them unreachable, so the second one waits for that.
  globalThis.gc()
  globalThis.gc()
  const { external, heapUsed } = process.memoryUsage()
  process.send?.({ liveBytes: heapUsed + external })
})
