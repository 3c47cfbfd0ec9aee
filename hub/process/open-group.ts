import { randomUUID } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import { certificatesIn } from "../../shared/http/pinned-certificate.ts";
import { processIdentity } from "../../shared/process/process-identity.ts";
import { VERSION } from "../../shared/version.ts";
import { certificateFile } from "../admin/doctor-checks.ts";
import { type HubConfig, readAssignKey, retentionOf } from "../config.ts";
import type { Credentials } from "../features/standby/credentials.ts";
import { HubGroup } from "../features/standby/hub-group.ts";
import { HEARTBEAT_MS } from "../features/standby/peers.ts";
import { StandbyMirror } from "../features/standby/standby-mirror.ts";
import { readPair } from "../tls/server-certificate.ts";
import type { HubEnvironment } from "./environment.ts";
import { LeaderMirror } from "./leader-mirror.ts";
import { openRepository } from "./open-repository.ts";
import { openRoster } from "./open-store.ts";

/** Connects this process to the other hubs of its store. */
export async function openGroup(config: HubConfig, { clock, log, gitChild }: HubEnvironment): Promise<HubGroup> {
  const { fleet, dataDir, leaderUrl, tls, http } = config;
  const assignKey = readAssignKey(config.assignKey);
  const roster = await openRoster(config);
  const { dev, ino } = await stat(dataDir);
  const self = {
    id: randomUUID(),
    name: `${hostname()}:${tls?.https.port ?? http.port}`,
    version: VERSION,
    // A path would not do, because containers can see one folder under different paths.
    folderId: `${processIdentity.boot || hostname()} ${dev} ${ino}`,
  };
  const folder = join(dataDir, "mirror");
  const pollMs = durationMs(config.poll);
  const ownCertificate = () => readFile(certificateFile(config), "utf8").catch(() => "");
  const openMirror = () =>
    new StandbyMirror({
      folder,
      git: openRepository(config.repository, { dir: join(dataDir, "git"), child: gitChild }),
      leader: new LeaderMirror({ fleet, assignKey, leaderUrl, ownCertificate }),
      rootDigest: config.root.digest,
      pollMs,
      retentionMs: retentionOf(config),
      clock,
      log,
    });
  const hasBroker = config.broker !== undefined;
  const credentials = (): Credentials => ({
    assignKey: assignKey.public.spki,
    hasBroker,
    tls: tls === undefined ? null : { names: tls.names, https: tls.https, hasBroker, chain: usableChain(config) },
  });
  const heartbeatMs = Math.min(pollMs, HEARTBEAT_MS);
  return new HubGroup({ roster, self, mirror: folder, openMirror, credentials, heartbeatMs, clock, log });
}

/** The file of a certificate can also hold its private key, which must not get into the store. */
function usableChain(config: HubConfig): string | null {
  const certFile = certificateFile(config);
  try {
    return certificatesIn(readPair({ certFile, keyFile: config.tls?.keyFile ?? certFile }).cert).join("");
  } catch {
    return null;
  }
}
