/** Runs asynchronous tasks one at a time, in the order in which they were added. */
export class SerialQueue {
  private last: Promise<unknown> = Promise.resolve();

  run<T>(work: () => Promise<T>): Promise<T> {
    const result = this.last.then(work);
    this.last = result.catch(() => undefined);
    return result;
  }

  /** Resolves when all the tasks that are currently in the queue have finished. */
  async finished(): Promise<void> {
    await this.last;
  }
}
