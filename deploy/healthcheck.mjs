// The health check of the image, which has no curl: node healthcheck.mjs /readyz
//
// Prints the answer of this container's node, and exits with 0 if its status is 200. It finds the node by the variables
// DISTKV_HTTP and DISTKV_TLS_CERT, so set these and not their flags.
const { DISTKV_HTTP: listen, DISTKV_TLS_CERT: certificate } = process.env
const address = (listen || "127.0.0.1:11000").replace(/^http:\/\//i, "")
const url = new URL(process.argv[2] ?? "/readyz", `${certificate ? "https" : "http"}://${address}`)
if (url.hostname === "0.0.0.0") url.hostname = "127.0.0.1"
if (url.hostname === "[::]") url.hostname = "[::1]"

// An import would also load Node's WebSocket client, which doubles the CPU time of each check.
const { get } = certificate ? process.getBuiltinModule("node:https") : process.getBuiltinModule("node:http")

// The certificate is for another name than loopback, and the request carries no secret.
get(url, { agent: false, rejectUnauthorized: false }, (response) => {
  process.exitCode = response.statusCode === 200 ? 0 : 1
  response.pipe(process.stdout)
}).on("error", (error) => {
  process.exitCode = 1
  process.stderr.write(`${url.href}: ${error.message}\n`)
})
