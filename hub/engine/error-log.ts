import { AppError, formatError } from "../../shared/errors.ts";
import type { Log } from "../../shared/ports.ts";

/** The engine retries failed work again and again, so a repeated error is logged only once. */
export class ErrorLog {
  private readonly log: Log;
  private last = "";
  private hasEnded = false;

  constructor(log: Log) {
    this.log = log;
  }

  add(error: unknown): void {
    const message = formatError(error);
    if (message === this.last || this.hasEnded) return;
    this.last = message;
    const isExpected = error instanceof AppError || !(error instanceof Error);
    this.log.error(isExpected ? {} : { stack: error.stack }, message);
  }

  /** Ensures that the next error is logged, even if it is the same as the last one. */
  clear(): void {
    this.last = "";
  }

  /** Ends the logging, because errors are expected while the hub stops. */
  end(): void {
    this.hasEnded = true;
  }
}
