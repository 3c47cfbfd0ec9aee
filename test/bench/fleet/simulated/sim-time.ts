import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import type { Clock } from "../../../../shared/ports.ts";
import { EventQueue, promisesSettled } from "../../../sim/event-queue.ts";

const randomInBackground = promisify(randomBytes);

/** Runs the work after `ms` of simulated time, unless the returned function cancels it. */
export type Schedule = (ms: number, work: () => void) => () => void;

/**
 * Simulated time for a hub and its sites. What the hub's thread works takes as long as in reality,
 * as on a core of its own; sites and network take none.
 */
export class SimTime {
  readonly #queue: EventQueue;
  /** Resolves when the hub has done all that it can do now, with the CPU time of the question. */
  readonly #hubAtRest: () => Promise<number>;
  #forSites: (() => void)[] = [];
  #forHub: (() => void)[] = [];
  #workBegan: NodeJS.CpuUsage | null = null;
  /** CPU time of the hub's thread so far, ms. */
  hubMs = 0;

  constructor(start: number, hubAtRest: () => Promise<number>) {
    this.#queue = new EventQueue(start);
    this.#hubAtRest = hubAtRest;
  }

  readonly atSites: Schedule = (ms, work) => this.#queue.after(ms, () => this.#forSites.push(work));
  readonly atHub: Schedule = (ms, work) => this.#queue.after(ms, () => this.#forHub.push(work));

  get now(): number {
    return this.#queue.now;
  }

  clock(after: Schedule): Clock {
    return { now: () => this.now, monotonic: () => this.now + this.#workingMs(), after };
  }

  /** CPU time of the hub's thread since it began with what is due now. */
  #workingMs(): number {
    if (this.#workBegan === null) return 0;
    const { user, system } = process.threadCpuUsage(this.#workBegan);
    return (user + system) / 1000;
  }

  /** Runs until the condition is true. Rejects after `withinMs` of simulated time. */
  async until(condition: () => boolean, withinMs = 3_600_000): Promise<void> {
    const end = this.now + withinMs;
    while (!condition()) {
      if (!this.#collect(end)) throw new Error(`not within ${withinMs / 1000} s of simulated time`);
      const [sites, hub] = [this.#forSites, this.#forHub];
      this.#forSites = [];
      this.#forHub = [];
      for (const work of sites) work();
      await promisesSettled();
      if (hub.length === 0) continue;
      await this.asHub(() => {
        for (const work of hub) work();
      });
    }
  }

  /** Counts the work, and all that follows from it, as time of the hub. Returns it in ms. */
  async asHub(work: () => Promise<void> | void): Promise<number> {
    this.#workBegan = process.threadCpuUsage();
    await work();
    const asking = await this.#hubAtRest();
    const took = this.#workingMs() - asking;
    this.#workBegan = null;
    this.hubMs += took;
    this.#queue.now += Math.round(took);
    return took;
  }

  /** All that is due by now, or else the next event. */
  #collect(end: number): boolean {
    const now = this.now;
    let found = false;
    for (let run = this.#queue.next(now); run !== null; run = this.#queue.next(now)) {
      run();
      found = true;
    }
    this.#queue.now = now;
    if (found) return true;
    const next = this.#queue.next(end);
    next?.();
    return next !== null;
  }
}

/** Of Node's thread pool, which takes its work in turn. */
const POOL_THREADS = 4;

/**
 * The thread pool and the event loop have done everything that was waiting. Returns the CPU time
 * that this question took, ms.
 */
export async function nodeAtRest(): Promise<number> {
  const before = process.threadCpuUsage();
  const answers = Array.from({ length: POOL_THREADS }, () => randomInBackground(1));
  const { user, system } = process.threadCpuUsage(before);
  await Promise.all(answers);
  for (let turn = 0; turn < 3; turn += 1) await setImmediate();
  return (user + system) / 1000;
}
