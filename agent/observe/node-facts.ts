import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import {
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../shared/kubernetes/kube-object.ts";
import {
  DISK_STEPS,
  FACT_MAX_LENGTH,
  fitsReport,
  LOW_DISK,
  MAX_NODES,
  type NodeFacts,
  PRESSURES,
  type SiteFacts,
} from "../../shared/messages/facts.ts";
import type { Validity } from "../kube/kube.ts";
import { condition, isTrue, numberAt } from "./conditions.ts";

export interface ObservedNode {
  facts: NodeFacts;
  /** Null where the node names no address. */
  kubelet: { host: string; port: number } | null;
}

export function observeNode(node: KubeObject): ObservedNode {
  const status = objectAt(node, "status");
  const info = objectAt(status, "nodeInfo");
  const ready = condition(status, "Ready");
  const since = Date.parse(String(ready?.["lastTransitionTime"] ?? node.metadata["creationTimestamp"]));
  const pressure = PRESSURES.filter((type) => isTrue(condition(status, type)));
  const host = objectsAt(status, "addresses").find(({ type }) => type === "InternalIP")?.["address"];
  const port = numberAt(objectAt(objectAt(status, "daemonEndpoints"), "kubeletEndpoint"), "Port");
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
    kubelet: typeof host === "string" && port > 0 ? { host, port } : null,
  };
}

/** The hub would refuse the whole report for one text that is not valid. */
export function factText(value: Json | undefined): string {
  return typeof value === "string" ? value.replaceAll(/[^ -~]/g, "?").slice(0, FACT_MAX_LENGTH) : "";
}

/**
 * A kubelet that renews its own certificate does so when at least a tenth of its life is left. With
 * a shorter life than this, the hub's warning would come before each renewal.
 */
const SHORT_LIVED_MS = 300 * 86_400_000;

/**
 * In k3s, the certificate that clients of the API server see renews itself. Those of the kubelets
 * end with all the others, a year after the start that made them.
 */
export function firstCertificateEnd(ofApiServer: number | null, ofKubelets: readonly Validity[]): number | null {
  const ends = ofKubelets.filter(({ from, until }) => until - from > SHORT_LIVED_MS).map(({ until }) => until);
  if (ofApiServer !== null) ends.push(ofApiServer);
  return ends.length === 0 ? null : Math.min(...ends);
}

/** Percent, of the fuller of the disks for Pods and for images. Null where the kubelet has none. */
export function freeInStats(summary: JsonObject): number | null {
  const node = objectAt(summary, "node");
  const free = [objectAt(node, "fs"), objectAt(objectAt(node, "runtime"), "imageFs")]
    .filter((disk) => numberAt(disk, "capacityBytes") > 0 && typeof disk["availableBytes"] === "number")
    .map((disk) => (100 * numberAt(disk, "availableBytes")) / numberAt(disk, "capacityBytes"));
  return free.length === 0 ? null : Math.min(...free);
}

/** A disk at the border of two steps would otherwise change between them all day. */
const RISE_MARGIN = 2;

/** `free`: percent. `last`: the step that was reported. */
export function diskStep(free: number, last: number | undefined): number {
  const stepOf = (percent: number) => DISK_STEPS.findLast((step) => step <= percent) ?? 0;
  return last === undefined || stepOf(free) <= last ? stepOf(free) : Math.max(last, stepOf(free - RISE_MARGIN));
}

/** With as many nodes as a report may have, those with a problem first. */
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

function urgency({ notReadySince, pressure, diskFree = 100 }: NodeFacts): number {
  if (notReadySince !== undefined) return 3;
  if (pressure !== undefined) return 2;
  return diskFree < LOW_DISK ? 1 : 0;
}
