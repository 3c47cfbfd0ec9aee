import type { InvariantChecker } from "./checks/invariant-checker.ts";
import type { EventQueue } from "./event-queue.ts";
import type { Random } from "./random.ts";
import type { Trace } from "./trace.ts";

export const FLEET = "shops";

/** Shared by all parts of one simulation. */
export interface SimContext {
  queue: EventQueue;
  random: Random;
  trace: Trace;
  checker: InvariantChecker;
  network: NetworkQuality;
  /**
   * By what factor people and faults are slower. With 2000, a story of minutes lasts for weeks.
   * Machines keep their speed.
   */
  stretch: number;
  /** Is true if the sites download and apply a version in an instant. */
  isInstant?: boolean;
}

/** The present quality of the network. */
export interface NetworkQuality {
  /** One way, in ms. */
  latency: number;
  /** Share of messages that are lost. */
  loss: number;
  twice: number;
  /** Share of messages that break the connection. */
  cut: number;
}

export const GOOD_NETWORK: Readonly<NetworkQuality> = { latency: 30, loss: 0, twice: 0, cut: 0 };
