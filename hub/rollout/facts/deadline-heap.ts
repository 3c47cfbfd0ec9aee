/**
 * This binary heap holds the time at which each site must be evaluated again. Replaced entries stay
 * in the heap until they reach the top.
 */
export class DeadlineHeap {
  readonly #dueAt: number[] = [];
  readonly #heap: Entry[] = [];

  /**
   * If the site already has a deadline, the earlier time is kept, because an early evaluation does
   * no harm.
   */
  add(index: number, at: number): void {
    if (at >= (this.#dueAt[index] ?? NEVER)) return;
    while (this.#dueAt.length < index) this.#dueAt.push(NEVER);
    this.#dueAt[index] = at;
    this.#push({ index, at });
  }

  takeDue(now: number): number[] {
    const due: number[] = [];
    while (this.next() <= now) {
      const { index } = this.#heap[0] as Entry;
      this.#dueAt[index] = NEVER;
      due.push(index);
    }
    return due;
  }

  /** Returns the earliest deadline, or infinity if there is none. */
  next(): number {
    for (let first = this.#heap[0]; first !== undefined; first = this.#heap[0]) {
      if (this.#dueAt[first.index] === first.at) return first.at;
      this.#pop();
    }
    return NEVER;
  }

  #push(entry: Entry): void {
    const heap = this.#heap;
    let hole = heap.push(entry) - 1;
    while (hole > 0) {
      const parent = (hole - 1) >> 1;
      const above = heap[parent] as Entry;
      if (above.at <= entry.at) break;
      heap[hole] = above;
      hole = parent;
    }
    heap[hole] = entry;
  }

  #pop(): void {
    const heap = this.#heap;
    const entry = heap.pop();
    if (entry === undefined || heap.length === 0) return;
    let hole = 0;
    for (let child = 1; child < heap.length; child = 2 * hole + 1) {
      if ((heap[child + 1]?.at ?? NEVER) < (heap[child] as Entry).at) child += 1;
      const below = heap[child] as Entry;
      if (below.at >= entry.at) break;
      heap[hole] = below;
      hole = child;
    }
    heap[hole] = entry;
  }
}

const NEVER = Number.POSITIVE_INFINITY;

interface Entry {
  index: number;
  at: number;
}
