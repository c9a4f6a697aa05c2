import adapter from "@sveltejs/adapter-node"
import { sveltekit } from "@sveltejs/kit/vite"

export default {
  plugins: [sveltekit({ adapter: adapter() })],
  server: { host: "127.0.0.1", port: Number(process.env.PORT ?? 0) }
}
