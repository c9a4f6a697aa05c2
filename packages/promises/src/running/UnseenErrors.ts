/**
 * Finds out whether the function of a transaction has caught the errors of its writes. One that ends as an unhandled
 * rejection was thrown in a callback that nobody awaits, so the commit would lack that write.
 */

type Listener = (reason: Error) => void

/** All runs share one listener for an event of the process, which would warn of more than ten. */
const shareListener = (event: string): (listener: Listener) => () => void => {
  const listeners = new Set<Listener>()
  const tellAll: Listener = (reason) => listeners.forEach((listener) => listener(reason))
  return (listener) => {
    if (listeners.size === 0) process.on(event, tellAll)
    listeners.add(listener)
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) process.off(event, tellAll)
    }
  }
}

const listenToRejections = shareListener("unhandledRejection")
const listenToMonitor = shareListener("uncaughtExceptionMonitor")

/**
 * Returns the function that removes the listener. A first listener for rejections would keep the process from ending
 * at one, and the monitor does not.
 */
const listen = (listener: Listener): () => void =>
  process.listenerCount("unhandledRejection") > 0 ? listenToRejections(listener) : listenToMonitor(listener)

export class UnseenErrors {
  private readonly thrown: Array<unknown> = []
  private unseen: Error | null = null
  private stop: (() => void) | null = null
  private isOver = false

  /** Call it before the error is thrown. */
  add(error: unknown): void {
    if (this.isOver) return
    this.thrown.push(error)
    this.stop ??= listen((reason) => {
      if (this.thrown.includes(reason)) this.unseen ??= reason
    })
  }

  get isEmpty(): boolean {
    return this.thrown.length === 0
  }

  /** The first error that nobody has caught. Node reports those before the next turn of the event loop. */
  async find(): Promise<Error | null> {
    await new Promise((resolve) => void setImmediate(resolve))
    return this.unseen
  }

  end(): void {
    this.isOver = true
    this.stop?.()
  }
}
