/** Undoes the shell's changes of the environment, which `probe.mjs` has listed, and starts the program. */

/** @type {ReadonlyArray<[name: string, value: string | null]>} */
const changes = JSON.parse(process.env["_DISTKV_SHELL_CHANGES"] ?? "[]")
for (const [name, value] of changes) {
  if (value === null) delete process.env[name]
  else process.env[name] = value
}
delete process.env["_DISTKV_SHELL_CHANGES"]

await import(new URL("node_modules/distkv/bin/distkv.mjs", import.meta.url).href)
