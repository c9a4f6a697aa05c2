import { connect } from "distkv/promises"

void connect({ endpoints: [process.argv[2]] }).then(async (kv) => {
  await kv.set("a", "written by a bundle")
  console.log((await kv.get("a")).text())
  await kv.close()
})
