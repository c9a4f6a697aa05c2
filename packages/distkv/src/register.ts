/** `distkv/register`: starts a node that serves the Redis protocol, with its settings from `DISTKV_*` and `.env`. */
import { register } from "@distkv/promises/register"

await register(import.meta.url)
