import { type Backoff, backoffMs } from "../../shared/backoff.ts";
import type { Clock, Random } from "../../shared/ports.ts";

/** If no hub runs at all, each move costs traffic and gains nothing, so the site waits longer. */
const PATIENCE: Backoff = { firstMs: 300_000, maxMs: 6 * 3_600_000, jitter: "none" };
/** A standby greets the sites within a minute. The other sites must not all report at once. */
const CHECK = { afterMs: 60_000, withinMs: 240_000 };

interface SilenceOptions {
  clock: Pick<Clock, "after">;
  random: Random;
  sendReport(): void;
  leaveBroker(): void;
}

/**
 * Notices that no hub reads the site's broker. An external broker answers pings and accepts
 * messages without a hub, so only the hub's signed acknowledgements prove that a hub is there.
 */
export class HubSilence {
  private readonly options: SilenceOptions;
  private moves = 0;
  private cancelCheck: (() => void) | null = null;
  private cancelMove: (() => void) | null = null;

  constructor(options: SilenceOptions) {
    this.options = options;
  }

  /** The broker says that it has lost the hub, which an idle site would not notice for hours. */
  onHubGone(): void {
    const { clock, random, sendReport } = this.options;
    this.cancelCheck ??= clock.after(CHECK.afterMs + random() * CHECK.withinMs, () => {
      this.cancelCheck = null;
      sendReport();
    });
  }

  onReportSent(): void {
    this.cancelMove ??= this.options.clock.after(backoffMs(PATIENCE, this.moves), () => {
      this.cancelMove = null;
      this.moves += 1;
      this.options.leaveBroker();
    });
  }

  onAck(): void {
    this.moves = 0;
    this.stop();
  }

  stop(): void {
    this.cancelCheck?.();
    this.cancelMove?.();
    this.cancelCheck = null;
    this.cancelMove = null;
  }
}
