/** A machine with a real Docker, systemd or kubelet: the guest, or this one. */
export interface Machine {
  /** Begins the name of each image, container, network and volume, and so keeps them apart from the user's. */
  readonly prefix: string
  /** Runs a script with `bash -e` in a copy of `deploy`, and returns its trimmed output. Fails if the script does. */
  readonly run: (script: string) => Promise<string>
}

/** The time limit of a script. On a busy machine, a second of the guest can take most of a minute. */
export const scriptLimitMs: number = 60 * 60_000

/** Makes one word for the shell. */
export const quote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`

/** A script that repeats a command until it succeeds. Its time limit follows the machine's own clock. */
export const repeatUntil = (command: string): string =>
  `SECONDS=0; until ${command}; do [ $SECONDS -lt 120 ]; sleep 1; done`

/** Runs `check`. If that fails, the error includes the logs that the script prints. */
export const withLogs = async (machine: Machine, script: string, check: () => Promise<void>): Promise<void> => {
  try {
    await check()
  } catch (cause) {
    throw new Error(`the logs end with:\n${await machine.run(`exec 2>&1; ${script}`).catch(String)}`, { cause })
  }
}
