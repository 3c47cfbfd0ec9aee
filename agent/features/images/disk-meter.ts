import { numberAt } from "../../../shared/health/conditions.ts";
import { type JsonObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../../shared/ports.ts";
import type { Servers } from "../../kube/kube.ts";
import type { DiskSpace } from "../../observe/node-facts.ts";
import type { ClusterNode } from "../../observe/nodes.ts";

/** The kubelet itself measures its disks this often. */
const FRESH_MS = 10_000;

/** The disk on which a node keeps its images. */
export interface ImageDisk extends DiskSpace {
  /** The bytes of all unpacked layers, or null if the kubelet does not report them. */
  unpacked: number | null;
}

/**
 * Asks a kubelet for the free space on the disk of its images, right before a download. The figure
 * of the site's report would not do, because it is that of the fullest disk, and may be ten minutes
 * old.
 */
export class DiskMeter {
  private readonly kube: Pick<Servers, "kubeletStats">;
  private readonly clock: Pick<Clock, "monotonic">;
  private readonly last = new Map<string, { at: number; disk: ImageDisk | undefined }>();

  constructor(kube: Pick<Servers, "kubeletStats">, clock: Pick<Clock, "monotonic">) {
    this.kube = kube;
    this.clock = clock;
  }

  /** The last measurement stays while the kubelet does not answer. */
  async diskOf({ name, kubelet, isReady }: ClusterNode): Promise<ImageDisk | undefined> {
    const last = this.last.get(name);
    const isFresh = last !== undefined && this.clock.monotonic() - last.at < FRESH_MS;
    if (isFresh || kubelet === null || !isReady) return last?.disk;
    const stats = await this.kube.kubeletStats(kubelet.host, kubelet.port).catch(() => null);
    const disk = imageDiskIn(stats?.summary ?? {}) ?? last?.disk;
    this.last.set(name, { at: this.clock.monotonic(), disk });
    return disk;
  }
}

/** Without a figure for the images, they are taken to be on the kubelet's own disk. */
function imageDiskIn(summary: JsonObject): ImageDisk | undefined {
  const node = objectAt(summary, "node");
  const images = objectAt(objectAt(node, "runtime"), "imageFs");
  const disk = [images, objectAt(node, "fs")].find(
    (each) => numberAt(each, "capacityBytes") > 0 && typeof each["availableBytes"] === "number",
  );
  if (disk === undefined) return undefined;
  const unpacked = typeof images["usedBytes"] === "number" ? images["usedBytes"] : null;
  return { free: numberAt(disk, "availableBytes"), size: numberAt(disk, "capacityBytes"), unpacked };
}
