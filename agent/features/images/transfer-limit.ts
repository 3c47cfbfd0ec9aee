import { readFileSync } from "node:fs";
import * as z from "zod/mini";
import { AppError } from "../../../shared/errors.ts";
import { writeDurably } from "../../../shared/files/write-durably.ts";
import type { Clock } from "../../../shared/ports.ts";
import { sleep } from "../../../shared/process/sleep.ts";

export interface TransferLimitDeps {
  /** A limit is Infinity if it is not set. */
  bytesPerSecond: number;
  bytesPerDay: number;
  /** This file records the bytes used today, so that a restart does not reset the budget. */
  file: string;
  clock: Clock;
}

const usage = z.object({ day: z.int(), bytes: z.int() });
const DAY_MS = 86_400_000;
/** A killed agent forgets at most this share of the budget. */
const SAVE_EVERY = 0.01;

/** The rate limit and the daily budget for downloads of images. */
export class TransferLimit {
  private readonly deps: TransferLimitDeps;
  private used: z.infer<typeof usage>;
  private unsaved = 0;

  constructor(deps: TransferLimitDeps) {
    this.deps = deps;
    this.used = readUsage(deps.file);
  }

  /**
   * Throws `busy` if the budget is used up. Any change of the date resets the budget, so that a
   * clock that goes back cannot block downloads.
   */
  requireBudget(): void {
    const { bytesPerDay, clock } = this.deps;
    const day = Math.floor(clock.now() / DAY_MS);
    if (day !== this.used.day) this.used = { day, bytes: 0 };
    if (this.used.bytes < bytesPerDay) return;
    throw new AppError("busy", "the budget `images.perDay` is used up; the download goes on at 00:00 UTC");
  }

  /**
   * Passes the chunks on at the limited rate. In an emergency, chunks are counted but not delayed.
   */
  async *limited(chunks: AsyncIterable<Uint8Array>, isEmergency: () => boolean): AsyncGenerator<Uint8Array> {
    const { bytesPerSecond, bytesPerDay, clock } = this.deps;
    let dueAt = clock.monotonic();
    try {
      for await (const chunk of chunks) {
        this.used.bytes += chunk.length;
        this.unsaved += chunk.length;
        if (this.unsaved > SAVE_EVERY * bytesPerDay) this.save();
        yield chunk;
        if (isEmergency()) continue;
        this.requireBudget();
        dueAt = Math.max(dueAt + (1000 * chunk.length) / bytesPerSecond, clock.monotonic());
        const waitMs = dueAt - clock.monotonic();
        if (waitMs > 0) await sleep(clock, waitMs);
      }
    } finally {
      if (Number.isFinite(bytesPerDay)) this.save();
    }
  }

  private save(): void {
    this.unsaved = 0;
    writeDurably(this.deps.file, JSON.stringify(this.used));
  }
}

function readUsage(file: string): z.infer<typeof usage> {
  try {
    return usage.parse(JSON.parse(readFileSync(file, "utf8")));
  } catch {
    return { day: 0, bytes: 0 };
  }
}
