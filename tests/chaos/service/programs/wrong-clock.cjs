// Preloaded in every thread. It shifts the wall clock by the milliseconds in the file beside the data directory.
const { existsSync, readFileSync } = require("node:fs")

const file = `${process.env.DATA_DIR}.clock`
if (existsSync(file)) {
  const offset = Number(readFileSync(file, "utf8"))
  const { now } = Date
  Date.now = () => now() + offset
  globalThis.Date = new Proxy(Date, {
    construct: (target, args, newTarget) => Reflect.construct(target, args.length > 0 ? args : [Date.now()], newTarget)
  })
  Object.defineProperty(performance, "timeOrigin", { value: performance.timeOrigin + offset })
}
