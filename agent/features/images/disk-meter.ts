import type { Clock } from "../../../shared/ports.ts";
import type { Servers } from "../../kube/kube.ts";
import { type DiskSpace, diskInStats } from "../../observe/node-facts.ts";
import type { ClusterNode } from "../../observe/nodes.ts";

/** The kubelet itself measures its disks this often. */
const FRESH_MS = 10_000;

/**
 * Asks a kubelet for its free disk space right before a download. The figure of the site's report
 * would not do, because it may be ten minutes old, and is missing just after the agent's start.
 */
export class DiskMeter {
  private readonly kube: Pick<Servers, "kubeletStats">;
  private readonly clock: Pick<Clock, "monotonic">;
  private readonly last = new Map<string, { at: number; disk: DiskSpace | undefined }>();

  constructor(kube: Pick<Servers, "kubeletStats">, clock: Pick<Clock, "monotonic">) {
    this.kube = kube;
    this.clock = clock;
  }

  /** The last measurement stays while the kubelet does not answer. */
  async diskOf({ name, kubelet, isReady }: ClusterNode): Promise<DiskSpace | undefined> {
    const last = this.last.get(name);
    const isFresh = last !== undefined && this.clock.monotonic() - last.at < FRESH_MS;
    if (isFresh || kubelet === null || !isReady) return last?.disk;
    const stats = await this.kube.kubeletStats(kubelet.host, kubelet.port).catch(() => null);
    const disk = diskInStats(stats?.summary ?? {}) ?? last?.disk;
    this.last.set(name, { at: this.clock.monotonic(), disk });
    return disk;
  }
}
