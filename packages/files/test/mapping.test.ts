/** The advice about a mapped file must reach no other memory. */
import { closeSync, linkSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { assert, describe, it, onTestFinished } from "vitest"
import { releaseMappedFile } from "../src/findMappedFile.ts"
import { temporaryFolder } from "./folders.ts"

const fileBytes = 1024 * 1024
/** `PROT_READ`, and `MAP_SHARED` with `MAP_POPULATE`. */
const [readable, sharedAndResident] = [1, 0x8001]

/** Maps the file for this test. The result tells its resident bytes. */
const mapFile = async (path: string): Promise<() => number> => {
  const library = (await import("koffi")).default.load(null)
  const mmap = library.func("mmap", "uintptr_t", ["uintptr_t", "size_t", "int", "int", "int", "long"])
  const file = openSync(path, "r")
  const address = Number(mmap(0, fileBytes, readable, sharedAndResident, file, 0))
  closeSync(file)
  onTestFinished(() => void library.func("munmap", "int", ["uintptr_t", "size_t"])(address, fileBytes))
  const resident = new RegExp(`^0*${address.toString(16)}-.*?^Rss: +(\\d+)`, "ms")
  return () => 1024 * Number(resident.exec(readFileSync("/proc/self/smaps", "utf8"))![1])
}

/** Links stand in for files that have the same name and inode number on different volumes. */
const makeNamesakes = async (count: number): Promise<ReadonlyArray<string>> => {
  const folder = await temporaryFolder()
  writeFileSync(join(folder, "content"), Buffer.alloc(fileBytes, 1))
  return Array.from({ length: count }, (_, i) => {
    const path = join(folder, String(i), "state.mdb")
    mkdirSync(join(folder, String(i)))
    linkSync(join(folder, "content"), path)
    return path
  })
}

describe.runIf(process.platform === "linux")("releasing a mapped file", () => {
  it("leaves the map of another store alone, which another thread may be closing", async () => {
    const paths = await makeNamesakes(2)
    const maps = await Promise.all(paths.map(mapFile))
    releaseMappedFile(paths[0]!)
    assert.deepStrictEqual(maps.map((readResident) => readResident()), [0, fileBytes])
  })

  it("finds a map that is listed under another path, unless several files fit", async () => {
    const [own, listed, other] = await makeNamesakes(3)
    const readResident = await mapFile(listed!)
    releaseMappedFile(own!)
    assert.strictEqual(readResident(), 0)
    await mapFile(other!)
    assert.throws(() => releaseMappedFile(own!), "/proc/self/maps")
  })
})
