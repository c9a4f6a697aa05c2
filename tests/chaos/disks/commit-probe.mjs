// Loaded into a node: prints the free space of its volume whenever it hands its commit thread a batch that takes
// nested transactions.
import { statfsSync } from "node:fs"
import { Worker } from "node:worker_threads"

Worker.prototype.postMessage = new Proxy(Reflect.get(Worker.prototype, "postMessage"), {
  apply: (post, worker, args) => {
    if (args[0]?.isScattered === true) {
      const { bavail, bsize } = statfsSync(process.argv[process.argv.indexOf("--data-dir") + 1] ?? "")
      console.log(`probe: a batch for the commit thread, with ${bavail * bsize} bytes free`)
    }
    return Reflect.apply(post, worker, args)
  }
})
