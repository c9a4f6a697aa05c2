/** Vite evaluates the routes anew after each change, as the frameworks on it do. */
import { createServer } from "node:http"
import { createServer as createVite } from "vite"

const vite = await createVite({ server: { middlewareMode: true, ws: false }, appType: "custom" })
createServer((request, response) => {
  vite.ssrLoadModule("/store.js")
    .then(({ routes }) => routes[request.url]?.())
    .then((text) => response.end(text), (error) => response.writeHead(500).end(String(error)))
}).listen(Number(process.env.PORT), "127.0.0.1")
