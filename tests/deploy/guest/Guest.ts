/** An emulated machine without a network device. Its state is in a directory, so that a later run can use it too. */
import { atExit, readOutput, system, until, Violation } from "@distkv/harness"
import { randomUUID } from "node:crypto"
import { existsSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { type Machine, scriptLimitMs } from "../real/Machine.ts"

/** The last four make the emulation cheaper. */
const kernelOptions = "root=/dev/vda rw console=ttyS0 quiet panic=-1 " +
  "mitigations=off norandmaps init_on_alloc=0 tsc=reliable"

export class Guest implements Machine {
  readonly prefix = "check"
  readonly #directory: string

  constructor(directory: string, { staysOn }: { readonly staysOn: boolean }) {
    this.#directory = directory
    if (!staysOn) atExit(() => this.#kill())
  }

  isOn(): boolean {
    try {
      return readFileSync(`/proc/${this.#readPid()}/cmdline`, "utf8").includes(this.#path("disk"))
    } catch (error) {
      if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return false
      throw error
    }
  }

  async boot(): Promise<void> {
    if (!existsSync(this.#path("shell.in"))) system("mkfifo", this.#path("shell.in"))
    writeFileSync(this.#path("shell.out"), "")
    await readOutput([
      "unshare",
      ...["--net", "qemu-system-x86_64", "-nodefaults", "-nic", "none", "-display", "none", "-no-reboot"],
      ...["-daemonize", "-pidfile", this.#path("pid")],
      // The clock counts instructions, a billion to the second, so this machine's load causes no timeouts in the guest.
      ...["-accel", "tcg", "-icount", "shift=0", "-cpu", "Nehalem", "-smp", "1", "-m", "4G"],
      ...["-device", "virtio-rng-pci", "-drive", `file=${this.#path("disk")},format=raw,if=virtio`],
      ...["-serial", `file:${this.#path("console")}`, "-serial", `pipe:${this.#path("shell")}`],
      ...["-kernel", this.#path("vmlinuz"), "-initrd", this.#path("initrd.img"), "-append", kernelOptions]
    ])
    await this.awaitLines("listening")
  }

  /** The guest loses everything that its kernel has not written to the disk. */
  async cutPower(): Promise<void> {
    const threads = `/proc/${this.#readPid()}/task`
    this.#kill()
    // The disk stays locked until the last thread has ended. A zombie keeps its first one.
    await until("the emulator ends", 60_000, () => !this.isOn() && globSync(`${threads}/*`).length <= 1 || undefined)
    rmSync(this.#path("pid"))
  }

  /** Starts a script, and returns the id that begins the lines of its output. */
  start(script: string): string {
    const id = randomUUID().slice(0, 8)
    // With this flag, opening the pipe does not hang if the emulator is gone.
    writeFileSync(this.#path("shell.in"), `${id} ${Buffer.from(script).toString("base64")}\n`, { flag: "r+" })
    return id
  }

  async run(script: string): Promise<string> {
    const id = this.start(script)
    const [status] = await this.awaitLines(`${id} end `)
    const output = this.readLines(`${id} out `).join("\n").trim()
    if (status === "0") return output
    throw new Error([`this script exited with ${status}:`, script, output, ...this.readLines(`${id} err `)].join("\n"))
  }

  /** Returns the rest of each complete line that has this beginning. */
  readLines(beginning: string): ReadonlyArray<string> {
    return readFileSync(this.#path("shell.out"), "utf8").split("\n").slice(0, -1)
      .filter((line) => line.startsWith(beginning)).map((line) => line.slice(beginning.length))
  }

  awaitLines(beginning: string, count = 1): Promise<ReadonlyArray<string>> {
    return until(`the guest prints "${beginning}" in ${this.#path("shell.out")}`, scriptLimitMs, () => {
      if (!this.isOn()) throw new Violation(`the guest is off: see ${this.#path("console")}`)
      const lines = this.readLines(beginning)
      return lines.length >= count ? lines : undefined
    }, 200)
  }

  #path(name: string): string {
    return join(this.#directory, name)
  }

  #readPid(): number {
    return Number(readFileSync(this.#path("pid"), "utf8"))
  }

  #kill(): void {
    if (this.isOn()) process.kill(this.#readPid(), "SIGKILL")
  }
}
