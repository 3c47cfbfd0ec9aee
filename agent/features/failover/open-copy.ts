import { chmodSync } from "node:fs";
import { join } from "node:path";
import { LOW_DISK } from "../../../shared/contract/messages/facts.ts";
import { freeDiskPercent, freeDiskSpace } from "../../../shared/files/free-disk-space.ts";
import { COPY_PORT } from "../../../shared/kubernetes/agent-failover.ts";
import { exitWithError } from "../../../shared/process/exit-with-error.ts";
import { stdoutLog } from "../../../shared/process/stdout-log.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { connect } from "../../kube/connect.ts";
import { storedFile } from "../../store/snapshot.ts";
import { ContentCopy } from "./content-copy.ts";
import { listCopies } from "./copy-pods.ts";
import { copyServer, type Peer } from "./copy-transfer.ts";
import { CopyKeeper } from "./keep-copy.ts";

/**
 * Files up to this size are copied even to a nearly full disk. The files of a version are small,
 * and a rollback needs them most.
 */
const ALWAYS_COPIED_BYTES = 1024 * 1024;

/** This is the program of the `skerry-copy` Pods. It never returns. */
export async function runCopy(dataDir: string): Promise<void> {
  // The copy can safely end at any point. Process 1 of a container has no default handler for this
  // signal.
  process.once("SIGTERM", () => process.exit(0));
  await keepCopy(dataDir, process.env["SKERRY_NODE"] ?? "").catch((error) => exitWithError("skerry-agent", error));
}

async function keepCopy(dataDir: string, node: string): Promise<void> {
  const log = stdoutLog("skerry-copy", "info");
  // The kubelet creates the folder readable for all users of the node.
  chmodSync(dataDir, 0o700);
  const kube = await connect({});
  const peers = async (): Promise<Peer[]> =>
    (await listCopies(kube))
      .toSorted((a, b) => Number(b.isComplete) - Number(a.isComplete))
      .flatMap((pod) => (pod.node === node || pod.address === null ? [] : [{ host: pod.address, port: COPY_PORT }]));
  // A copy must not make the kubelet evict the Pods of applications.
  const hasFreeSpace = (bytes: number): boolean =>
    bytes <= ALWAYS_COPIED_BYTES ||
    (freeDiskPercent(dataDir) ?? 100) * (1 - bytes / (freeDiskSpace(dataDir) ?? Infinity)) >= LOW_DISK;
  const database = join(dataDir, "agent.db");
  const copy = new ContentCopy({ dataDir, log, peers, hasFreeSpace, storedFile: (hash) => storedFile(database, hash) });
  const keeper = new CopyKeeper({ kube, clock: systemClock, log, copy });
  copyServer(copy.folder, () => keeper.problem).listen(COPY_PORT);
  await keeper.run();
}
