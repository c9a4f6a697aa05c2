/**
 * Keeps long scans from making the whole state resident. Each page that is read through LMDB's map stays in the
 * process's resident memory, by which process managers such as pm2 restart a service. Released pages stay cached.
 */
import { lacksDescriptors, releaseMappedFile } from "@distkv/files/internal"
import { describeCause } from "../io/Failure.ts"

const MiB = 1024 * 1024
/** The resident memory is read after this many scanned bytes, since scattered rows touch far more than their size. */
const checkEveryBytes = MiB
/** The pages are released once the resident memory has grown by this much. */
const maxGrowthBytes = 64 * MiB

export class ResidentPages {
  private readonly path: string
  private readonly warn: (message: string) => void
  private uncheckedBytes = 0
  /** The lowest resident memory since the last release. */
  private baselineBytes = Infinity
  private canRelease = process.platform === "linux"

  constructor(path: string, warn: (message: string) => void) {
    this.path = path
    this.warn = warn
  }

  /** Call it between the turns of a scan, while its view is open. */
  noteScanned(bytes: number): void {
    this.uncheckedBytes += bytes
    if (this.uncheckedBytes < checkEveryBytes || !this.canRelease) return
    this.uncheckedBytes = 0
    try {
      const residentBytes = process.memoryUsage.rss()
      this.baselineBytes = Math.min(this.baselineBytes, residentBytes)
      if (residentBytes - this.baselineBytes < maxGrowthBytes) return
      releaseMappedFile(this.path)
      this.baselineBytes = process.memoryUsage.rss()
    } catch (cause) {
      // A process that has no descriptor left may have one later.
      if (lacksDescriptors(cause)) return
      this.canRelease = false
      this.warn(`the pages that scans and backups read stay resident: ${describeCause(cause).split("\n")[0]}`)
    }
  }
}
