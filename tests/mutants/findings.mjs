// Saves the result of each mutant in a file, so that a run of hours can be split over several calls.
import { createHash } from "node:crypto"
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs"

/** @typedef {import("./list.mjs").Mutant} Mutant */
/** @typedef {{ by: string | null, seeds: number, detail: string }} Finding */

/**
 * A finding is valid only for the same changes.
 * @param {Mutant} mutant
 */
const computeDigest = ({ changes }) => createHash("sha256").update(JSON.stringify(changes)).digest("hex").slice(0, 16)

export class Findings {
  /** @param {string | undefined} file */
  constructor(file) {
    this.file = file
    /** @type {Record<string, Finding & { digest: string }>} */
    this.known = file !== undefined && existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {}
  }

  /**
   * @param {Mutant} mutant
   * @returns {Finding | null}
   */
  of(mutant) {
    const known = this.known[mutant.name]
    return known === undefined || known.digest !== computeDigest(mutant) ? null : known
  }

  /**
   * @param {Mutant} mutant
   * @param {Finding} finding
   */
  add(mutant, { by, detail, seeds }) {
    this.known[mutant.name] = { digest: computeDigest(mutant), by, seeds, detail }
    if (this.file === undefined) return
    const written = `${this.file}.${process.pid}.new`
    writeFileSync(written, `${JSON.stringify(this.known, null, 1)}\n`)
    renameSync(written, this.file)
  }
}
