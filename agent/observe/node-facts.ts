import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import {
  DISK_STEPS,
  FACT_MAX_LENGTH,
  fitsReport,
  HIGH_LOAD,
  LOW_DISK,
  MAX_NODES,
  type NodeFacts,
  PRESSURES,
  type SiteFacts,
} from "../../shared/contract/messages/facts.ts";
import { condition, isTrue, numberAt } from "../../shared/health/conditions.ts";
import {
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../shared/kubernetes/kube-object.ts";
import type { Validity } from "../kube/kube.ts";

export interface ObservedNode {
  facts: NodeFacts;
  /** This is null if the node reports no address. */
  kubelet: { host: string; port: number } | null;
  cores: number;
}

export function observeNode(node: KubeObject): ObservedNode {
  const status = objectAt(node, "status");
  const info = objectAt(status, "nodeInfo");
  const ready = condition(status, "Ready");
  const since = Date.parse(String(ready?.["lastTransitionTime"] ?? node.metadata["creationTimestamp"]));
  const pressure = PRESSURES.filter((type) => isTrue(condition(status, type)));
  return {
    facts: {
      name: factText(node.metadata.name),
      ...(!isTrue(ready) && { notReadySince: formatTimestamp(Number.isNaN(since) ? 0 : since) }),
      ...(pressure.length > 0 && { pressure }),
      kubernetes: factText(info["kubeletVersion"]),
      os: factText(info["osImage"]),
      kernel: factText(info["kernelVersion"]),
      architecture: factText(info["architecture"]),
    },
    kubelet: kubeletOf(node),
    cores: Number(objectAt(status, "capacity")["cpu"]),
  };
}

export function kubeletOf(node: KubeObject): ObservedNode["kubelet"] {
  const status = objectAt(node, "status");
  const host = objectsAt(status, "addresses").find(({ type }) => type === "InternalIP")?.["address"];
  const port = numberAt(objectAt(objectAt(status, "daemonEndpoints"), "kubeletEndpoint"), "Port");
  return typeof host === "string" && port > 0 ? { host, port } : null;
}

/**
 * Makes a text valid for a report, because the hub would refuse the whole report for one invalid
 * text.
 */
export function factText(value: Json | undefined): string {
  return typeof value === "string" ? value.replaceAll(/[^ -~]/g, "?").slice(0, FACT_MAX_LENGTH) : "";
}

/**
 * A kubelet that renews its own certificate does so while at least a tenth of its lifetime is left.
 * With a lifetime below this value, the hub would warn before each renewal.
 */
const SHORT_LIVED_MS = 300 * 86_400_000;

/**
 * In k3s, the certificate that the API server presents to clients renews itself. The kubelets'
 * certificates expire together with all the others, a year after the start of k3s that created
 * them.
 */
export function firstCertificateEnd(ofApiServer: number | null, ofKubelets: readonly Validity[]): number | null {
  const ends = ofKubelets.filter(({ from, until }) => until - from > SHORT_LIVED_MS).map(({ until }) => until);
  if (ofApiServer !== null) ends.push(ofApiServer);
  return ends.length === 0 ? null : Math.min(...ends);
}

/** Both numbers are bytes. */
export interface DiskSpace {
  free: number;
  size: number;
}

/**
 * Returns the disk for Pods or that for images, whichever is fuller, if the kubelet reports one.
 */
export function diskInStats(summary: JsonObject): DiskSpace | undefined {
  const node = objectAt(summary, "node");
  return [objectAt(node, "fs"), objectAt(objectAt(node, "runtime"), "imageFs")]
    .filter((disk) => numberAt(disk, "capacityBytes") > 0 && typeof disk["availableBytes"] === "number")
    .map((disk) => ({ free: numberAt(disk, "availableBytes"), size: numberAt(disk, "capacityBytes") }))
    .toSorted((a, b) => a.free / a.size - b.free / b.size)[0];
}

/** Returns the free space of that disk in percent, or null. */
export function freeInStats(summary: JsonObject): number | null {
  const disk = diskInStats(summary);
  return disk === undefined ? null : (100 * disk.free) / disk.size;
}

/**
 * Without this margin, a disk at the border between two steps would switch between them all day.
 */
const RISE_MARGIN = 2;

/** `free` is in percent, and `last` is the step that was last reported. */
export function diskStep(free: number, last: number | undefined): number {
  const stepOf = (percent: number) => DISK_STEPS.findLast((step) => step <= percent) ?? 0;
  return last === undefined || stepOf(free) <= last ? stepOf(free) : Math.max(last, stepOf(free - RISE_MARGIN));
}

/** Adds as many nodes as fit into a report. Nodes with a problem come first. */
export function withNodes(site: Omit<SiteFacts, "nodes" | "moreNodes">, all: readonly NodeFacts[]): SiteFacts {
  const ordered = all.toSorted((a, b) => urgency(b) - urgency(a) || (a.name < b.name ? -1 : 1));
  for (let count = Math.min(all.length, MAX_NODES); ; count -= 1) {
    const facts = {
      ...site,
      nodes: ordered.slice(0, count),
      ...(count < all.length && { moreNodes: all.length - count }),
    };
    if (fitsReport(facts)) return facts;
  }
}

function urgency({ notReadySince, pressure, diskFree = 100, memoryUsed, cpuUsed }: NodeFacts): number {
  if (notReadySince !== undefined) return 3;
  if (pressure !== undefined) return 2;
  return diskFree < LOW_DISK || [memoryUsed, cpuUsed].includes(HIGH_LOAD) ? 1 : 0;
}
