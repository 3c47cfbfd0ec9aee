import { type AppError, formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { RateLimit } from "../../shared/rate-limit.ts";
import type { Violation } from "../broker/bus.ts";
import { notice } from "../store/notice.ts";
import type { Notice } from "../store/store.ts";
import { type EngineState } from "./engine-state.ts";
import type { RefusedMessage } from "./process-messages.ts";

const INTERVAL_MS = 60_000;
const HOUR_MS = 3_600_000;
/**
 * This limit covers all senders together, because a stranger can cause refusals in the name of
 * every site.
 */
const NOTICES_PER_HOUR = 120;

/** Logs refusals and returns them as notices, with limits on how often a refusal is repeated. */
export class RefusalLog {
  private readonly options: { clock: Clock; log: Log; sites: Pick<EngineState, "record" | "isRetired"> };
  private readonly limiter = new RateLimit(1, INTERVAL_MS);
  private readonly noticeLimiter = new RateLimit(NOTICES_PER_HOUR, HOUR_MS);
  private reportedFiles: ReadonlyMap<string, string> = new Map();

  constructor(options: RefusalLog["options"]) {
    this.options = options;
  }

  /**
   * Returns notices for the refused content of the fleet repository that was not reported before.
   */
  newFileRefusals(refusals: ReadonlyMap<string, AppError>): Notice[] {
    const { clock, log } = this.options;
    return [...refusals].flatMap(([what, error]) => {
      if (this.reportedFiles.get(what) === formatError(error)) return [];
      log.warn({ what, code: error.code }, `refused: ${formatError(error)}`);
      return [notice(clock.now(), "refused", `${what}: ${formatError(error)}`, error)];
    });
  }

  /** Call this once the notices are stored. */
  markReported(refusals: ReadonlyMap<string, AppError>): void {
    this.reportedFiles = new Map([...refusals].map(([what, error]) => [what, formatError(error)]));
  }

  violation({ client, code = "sender", message }: Violation): Notice[] {
    return this.messageRefusals([{ client, code, message }]);
  }

  /**
   * Reports one refusal a minute for each site and code. Unknown clients share one limit, because
   * they can invent names.
   */
  messageRefusals(refused: readonly RefusedMessage[]): Notice[] {
    const { clock, log, sites } = this.options;
    return refused.flatMap(({ client, code, message }) => {
      if (!this.limiter.allows(clock.monotonic(), `${sites.record(client) === undefined ? "" : client} ${code}`))
        return [];
      log.warn({ client, code }, `refused: ${message}`);
      // A retired machine that still runs must not keep an alert open.
      if (sites.isRetired(client) || !this.noticeLimiter.allows(clock.monotonic())) return [];
      return [notice(clock.now(), "refused", `from ${client}: ${message}`, { code })];
    });
  }
}
