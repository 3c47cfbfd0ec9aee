import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { Ask } from "../../shared/contract/messages/protocol.ts";
import type { LogQuery } from "../../shared/contract/messages/site-logs.ts";
import type { OperationRequest } from "../../shared/contract/messages/site-operation.ts";
import { formatError } from "../../shared/errors.ts";
import type { Clock, Journal, Log } from "../../shared/ports.ts";
import type { Bus } from "../broker/bus.ts";
import { type Signer, signFrame } from "./sign-frame.ts";

export type Question =
  | { what: "sync" | "objects" }
  | { what: "announce"; hub: string }
  | { what: "logs"; boot: string; query: LogQuery }
  | { what: "repair"; boot: string; request: OperationRequest }
  | { what: "diff"; diff: string };

/** Sends a request without waiting or retrying. A site that is offline simply does not answer. */
export function askSite(
  { bus, signer, clock, journal, log }: { bus: Bus; signer: Signer; clock: Clock; journal: Journal; log: Log },
  { site, id, timeoutMs, ...question }: Question & { site: string; id: string; timeoutMs: number },
): void {
  const body = { id, deadline: formatTimestamp(clock.now() + timeoutMs), ...question } satisfies Ask;
  const { topic, frame } = signFrame(signer, site, "down/ask", body);
  journal("bus.ask", "before");
  bus.publish(topic, frame, { retain: false }).then(
    () => journal("bus.ask", "after"),
    (error: unknown) => log.warn({ site }, `sending the question ${question.what} failed: ${formatError(error)}`),
  );
}
