/**
 * Finds out whether the function of a transaction has caught the errors of its writes. One that ends as an unhandled
 * rejection was thrown in a callback that nobody awaits, so the commit would lack that write.
 */
export class UnseenErrors {
  private readonly thrown: Array<unknown> = []
  private unseen: Error | null = null
  private stop: (() => void) | null = null
  private isOver = false

  /** Call it before the error is thrown. */
  add(error: unknown): void {
    if (this.isOver) return
    this.thrown.push(error)
    if (this.stop !== null) return
    // A first listener for rejections would keep the process from ending at one, and the monitor does not.
    const event: string = process.listenerCount("unhandledRejection") > 0
      ? "unhandledRejection"
      : "uncaughtExceptionMonitor"
    const listener = (reason: Error): void => {
      if (this.thrown.includes(reason)) this.unseen ??= reason
    }
    process.on(event, listener)
    this.stop = () => void process.off(event, listener)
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
