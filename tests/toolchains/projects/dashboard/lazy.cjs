const { open } = require("distkv/promises")
const { deepStrictEqual } = require("node:assert")

const parts = ["MountedDashboard", "DashboardPage", "KeyRoutes", "MetricsText"]
const listLoaded = () => parts.filter((part) => Object.keys(require.cache).some((file) => file.includes(part)))

void open({ dataDir: "./data", logLevel: "none" }).then(async (kv) => {
  const dashboard = kv.dashboard({ authorize: () => true })
  await kv.metrics()
  deepStrictEqual(listLoaded(), [])
  await dashboard.fetch(new Request("http://127.0.0.1/"))
  deepStrictEqual(listLoaded(), parts.slice(0, 2))
  await kv.close()
  console.log("nothing is loaded before it is used")
})
