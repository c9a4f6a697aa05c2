/** An application that has required lmdb for its own data still reads them right beside a node. */
const { open } = require("distkv/promises")
const own = require("lmdb").open({ path: `${process.argv[2]}/own` })

const main = async () => {
  await own.put("first", "the application's")
  own.get("first")
  await own.put("second", "own value")
  const options = { dataDir: `${process.argv[2]}/distkv` }
  await open(options).then((kv) => kv.set("a", "the node's value").then(() => kv.close()))
  const kv = await open(options)
  console.log((await kv.get("a")).text(), "and", own.get("second"))
  await Promise.all([kv.close(), own.close()])
}
void main()
