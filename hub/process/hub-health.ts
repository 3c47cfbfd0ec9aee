import { stat } from "node:fs/promises";
import type { Clock } from "../../shared/ports.ts";
import { withTimeout } from "../../shared/process/with-timeout.ts";
import { databaseFile, type HubConfig } from "../config.ts";
import type { MetricsSources } from "../metrics/hub-metrics.ts";
import type { Store } from "../store/store.ts";
import type { ServerCertificate } from "../tls/server-certificate.ts";

/** The wait is short, so that metrics and alerts keep working while PostgreSQL is unreachable. */
const BACKUP_WAIT_MS = 1_000;

interface HealthParts {
  store: Pick<Store, "newestBackupAt">;
  certificate: ServerCertificate | undefined;
  clock: Clock;
}

type Health = Pick<MetricsSources, "databaseSize" | "backupAt" | "certificateEndsAt">;

/**
 * Reports the database's size, the last backup and the certificate's expiry. PostgreSQL reports its
 * own size, so the size is null there.
 */
export function hubHealth(config: HubConfig, { store, certificate, clock }: HealthParts): Health {
  const isServer = config.store !== undefined;
  const file = databaseFile(config);
  const size = (path: string) =>
    stat(path).then(
      (found) => found.size,
      () => 0,
    );
  return {
    databaseSize: async () => (isServer ? null : (await size(file)) + (await size(`${file}-wal`))),
    backupAt: config.store?.externalBackups === true ? async () => undefined : lastKnownBackup(store, clock),
    certificateEndsAt: () => certificate?.facts.endsAt ?? null,
  };
}

function lastKnownBackup(store: HealthParts["store"], clock: Clock): () => Promise<number | null> {
  let known: number | null = null;
  return async () => {
    const read = store.newestBackupAt().then(
      (at) => void (known = at),
      () => {},
    );
    await withTimeout(read, { clock, ms: BACKUP_WAIT_MS, whenLate: () => {} });
    return known;
  };
}
