import { type Command, unpackFromDebian } from "@distkv/harness"
import { globSync } from "node:fs"
import { join } from "node:path"

/** Unpacks packages, and returns the beginning of a command that tells Debian's Ruby and Python where they are. */
export const useDebian = async (name: string, packages: ReadonlyArray<string>): Promise<Command> => {
  const root = await unpackFromDebian({ name, packages, dependencies: "missing" })
  const find = (...patterns: Array<string>) => patterns.flatMap((one) => globSync(join(root, "usr", one))).join(":")
  const rubyFolders = ["lib/ruby", "lib/*-linux-gnu/ruby"].flatMap((one) => [`${one}/vendor_ruby`, `${one}/[0-9]*`])
  return [
    "env",
    `PATH=${find("bin")}:/usr/bin`,
    `LD_LIBRARY_PATH=${find("lib/*-linux-gnu")}`,
    `RUBYLIB=${find(...rubyFolders, "lib/*-linux-gnu/ruby/vendor_ruby/[0-9]*")}`,
    `GEM_PATH=${find("share/rubygems-integration/*", "lib/*-linux-gnu/rubygems-integration/*", "lib/ruby/gems/*")}`,
    `PYTHONPATH=${find("lib/python3/dist-packages")}`
  ]
}
