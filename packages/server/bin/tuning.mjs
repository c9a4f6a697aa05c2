/**
 * The options of Node and V8 for processes that run nodes:
 *
 * - A limit for the young generation of the heap. By default, it grows to 128 MiB on a large machine, although a node
 *   needs only 32 MiB and is no faster with more. It is smaller in a small container.
 * - One thread for V8's own work instead of four. When three nodes shared two processors, these threads kept nodes from
 *   running for up to 12 ms. With one thread, the 99th percentile of their writes is a fifth lower.
 * - No allocation directly in the old generation. V8 decides on that from a sample, and with many connections it may
 *   choose objects that refer to requests. Finished requests then survive, and a write costs a sixth more.
 * - An initial size for the old generation. V8 lets a small heap grow by so little that each checkpoint can cause a
 *   full garbage collection. A process with a limited heap or a small container is short of memory, and goes without.
 */

/** A container with less memory is short of it. */
const ampleBytes = 512e6

/**
 * The names of the options in these arguments.
 * @param {ReadonlyArray<string>} options
 */
const listNames = (options) => options.map((option) => option.replace(/=.*/s, "").replaceAll("_", "-"))

/**
 * The limit that `--container-memory`, its earlier name or their variables give, in bytes. The program refuses a wrong
 * one later, so this returns undefined for it.
 * @param {ReadonlyArray<string>} args
 * @param {Readonly<Record<string, string | undefined>>} variables
 */
export const readNamedMemory = (args, variables) => {
  const own = args.slice(0, args.includes("--") ? args.indexOf("--") : undefined).join("\n")
  /** @param {string} name */
  const read = (name) =>
    new RegExp(`^--${name}[=\n](.*)$`, "m").exec(own)?.[1] ||
    variables[`DISTKV_${name.replaceAll("-", "_").toUpperCase()}`]
  const text = read("container-memory") || read("redis-container-memory") || ""
  const [, amount, prefix = "", binary] = /^(\d+(?:\.\d+)?)\s*(?:([kmgt])(i?)b)?$/i.exec(text.trim()) ?? []
  const power = prefix === "" ? 0 : 1 + "kmgt".indexOf(prefix.toLowerCase())
  return amount === undefined ? undefined : Number(amount) * (binary ? 1024 : 1000) ** power
}

/**
 * The options to add to the given ones. They must be set before the heap exists.
 * @param {ReadonlyArray<string>} given
 * @param {number | undefined} memoryLimit In bytes: 0 or undefined without a limit.
 */
export const chooseHeapOptions = (given, memoryLimit) => {
  const names = listNames(given)
  const share = Math.min(1, (memoryLimit || ampleBytes) / ampleBytes)
  const isShort = share < 1 || names.some((name) => /^--max-(old-space|heap)-size/.test(name))
  // V8 rounds the size up to a power of two.
  const semiSpace = Math.max(1, 2 ** Math.floor(Math.log2(16 * share)))
  const wanted = [`--max-semi-space-size=${semiSpace}`, "--v8-pool-size=1", "--no-allocation-site-pretenuring"]
  if (!isShort) wanted.push("--initial-old-space-size=128")
  return wanted.filter((option) => !names.includes(option.replace(/=.*/, "")))
}

/**
 * By default, V8 marks its whole heap after every 64 MiB of allocated buffers, even if they were released at once. With
 * large values, that took half of a node's processor time. With this option, buffers count as part of the heap. It is
 * returned only for the Node versions that are known to have it, because others would print a warning.
 * @param {ReadonlyArray<string>} given
 * @param {string} nodeVersion
 */
export const chooseBufferOption = (given, nodeVersion) => {
  const option = "external-memory-accounted-in-global-limit"
  const major = Number.parseInt(nodeVersion, 10)
  const isKnown = major >= 24 && major <= 26
  return isKnown && !listNames(given).some((name) => name.endsWith(option)) ? `--${option}` : undefined
}

/**
 * These keep the compiled code of a node that is called rarely, and optimise it sooner. They are returned only for the
 * Node versions that are known to have them, because others would not start.
 *
 * V8's memory reducer stays on: without it, the memory of flushed Redis keys is not given back to the system.
 * @param {ReadonlyArray<string>} given
 * @param {string} nodeVersion
 */
export const chooseCodeOptions = (given, nodeVersion) => {
  const major = Number.parseInt(nodeVersion, 10)
  if (major < 22 || major > 26) return []
  /** @param {ReadonlyArray<string>} options */
  const listSubjects = (options) => listNames(options).map((name) => name.replace(/^--(no-?)?/, ""))
  const wanted = ["--no-flush-bytecode", "--invocation-count-for-turbofan=1000"]
  return wanted.filter((option) => !listSubjects(given).includes(listSubjects([option])[0]))
}

/**
 * For the commands that stream many keys. The young generation of their heap would grow to 128 MiB, which takes them
 * from under 200 to 290 MiB and saves at most an eighth of their time. Unlike a limit, this option works without a
 * restart, which would close a pipe such as `<(…)`. Only the Node versions that are known to have it get it.
 * @param {string | undefined} command
 * @param {ReadonlyArray<string>} given
 * @param {string} nodeVersion
 */
export const chooseStreamingOption = (command, given, nodeVersion) => {
  if (command !== "import" && command !== "list") return undefined
  const major = Number.parseInt(nodeVersion, 10)
  const isChosen = listNames(given).some((name) => name.includes("semi-space"))
  return major >= 22 && major <= 24 && !isChosen ? "--semi-space-growth-factor=1" : undefined
}
