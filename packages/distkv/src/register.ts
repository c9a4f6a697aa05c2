/** `distkv/register`: starts a node that serves Redis' protocol, with its settings from `DISTKV_*`. */
import { register } from "@distkv/promises/register"

await register()
