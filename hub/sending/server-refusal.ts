import { AppError, type ErrorDetails } from "../../shared/errors.ts";

/** A server did not accept what was sent to it. */
export class ServerRefusal extends AppError {
  readonly status: number;
  /** How long the server asks the hub to wait, or 0 if it does not ask. */
  readonly retryAfterMs: number;

  constructor(status: number, text: string, details: ErrorDetails & { retryAfterMs: number }) {
    const explanation = text.trim().slice(0, 200);
    super("unreachable", `the server answers ${status}${explanation === "" ? "" : `: ${explanation}`}`, details);
    this.status = status;
    this.retryAfterMs = details.retryAfterMs;
  }
}
