const { open } = require("distkv/promises")

exports.start = async () => {
  exports.kv = await open({ dataDir: "./data" })
}
