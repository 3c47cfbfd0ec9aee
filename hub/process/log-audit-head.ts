import { formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { Store } from "../store/store.ts";

const INTERVAL_MS = 10_000;

/**
 * Writes the number and hash of the audit log's newest row to the hub's own log, which is usually
 * shipped off the machine. That log can later show whether rows were removed from the end of the
 * audit log. Returns a function that stops the logging.
 */
export function logAuditHead(store: Pick<Store, "audit">, { clock, log }: { clock: Clock; log: Log }): () => void {
  let logged = "";
  let cancel = () => {};
  const check = async () => {
    const [last] = await store.audit({ limit: 1 });
    const head = last === undefined ? "" : `${last.number}:${last.hash}`;
    if (head !== logged) log.info({ audit: head }, `audit log: ${head}`);
    logged = head;
  };
  const checkLater = () => {
    cancel = clock.after(INTERVAL_MS, () => {
      check()
        .catch((error: unknown) => log.warn({}, `reading the audit log failed: ${formatError(error)}`))
        .finally(checkLater);
    });
  };
  checkLater();
  return () => cancel();
}
