const { open } = require("distkv/promises")

void open({ dataDir: "./data", shared: true }).then(async (kv) => {
  await kv.collection("counters/").set("visits", 100)
  await kv.close()
})
