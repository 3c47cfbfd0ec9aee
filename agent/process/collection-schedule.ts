const MB = 1024 * 1024;
/** While the process is busy, a full collection starts when the heap has grown by this much. */
const BUSY_GROWTH = 8 * MB;
/** At rest, a full collection starts when heap and buffers have grown by this much. */
const REST_GROWTH = 1.5 * MB;
/** The process is at rest if V8 has collected at most `REST_COLLECTIONS` times within this time. */
const REST_MS = 5_000;
const REST_COLLECTIONS = 2;

export interface Heap {
  /** Returns the bytes that are in use. */
  size(): { objects: number; buffers: number };
  /** A collection of the last resort also returns memory to the system. It takes up to 100 ms. */
  collect(flavor: "regular" | "last-resort"): void;
  after(ms: number, run: () => void): void;
}

/**
 * Decides when to run a full garbage collection. V8 collects its young generation whenever that is
 * full, so its collections show that the process allocates, and an idle process needs no timer.
 */
export class CollectionSchedule {
  private readonly heap: Heap;
  private objectsAfterCollection = 0;
  private totalAtRest = 0;
  /** The number of V8's collections since the timer was set, or null if no timer is set. */
  private collections: number | null = null;

  constructor(heap: Heap) {
    this.heap = heap;
  }

  /** Call this after V8 has collected garbage. */
  onCollections(count: number): void {
    const { objects, buffers } = this.heap.size();
    if (this.collections !== null) this.collections += count;
    else if (objects + buffers - this.totalAtRest >= REST_GROWTH) this.awaitRest();
    if (objects - this.objectsAfterCollection < BUSY_GROWTH) return;
    this.heap.collect("regular");
    this.objectsAfterCollection = this.heap.size().objects;
  }

  private awaitRest(): void {
    this.collections = 0;
    this.heap.after(REST_MS, () => {
      if ((this.collections ?? 0) > REST_COLLECTIONS) return this.awaitRest();
      this.collections = null;
      this.heap.collect("last-resort");
      const { objects, buffers } = this.heap.size();
      this.objectsAfterCollection = objects;
      this.totalAtRest = objects + buffers;
    });
  }
}
