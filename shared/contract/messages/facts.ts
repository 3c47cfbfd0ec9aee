import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { positiveInteger, textPattern, timestamp } from "../documents/schema-types.ts";

/**
 * Facts are what a site reports about its machines. They are only displayed, and no decision may
 * depend on them.
 */

/** These limits are small because the hub keeps the facts of all sites in memory. */
export const MAX_NODES = 6;
export const FACTS_MAX_LENGTH = 1200;
export const FACT_MAX_LENGTH = 63;

/**
 * Free disk space is reported in these steps, in percent. The steps are finer in the range where
 * the kubelet begins to evict Pods.
 */
export const DISK_STEPS = [0, 5, 10, 15, 20, 30, 50, 75] as const;
/**
 * Below this percentage, the kubelet cannot free enough space by deleting images. At 10 or 5
 * percent, it evicts Pods.
 */
export const LOW_DISK = 15;
/** The use of memory and processor is reported in these steps, in percent. */
export const LOAD_STEPS = [0, 50, 75, 90] as const;
/** A kubelet of k3s never reports memory pressure, so the hub warns at this step. */
export const HIGH_LOAD = 90;
export const PRESSURES = ["DiskPressure", "MemoryPressure", "PIDPressure"] as const;
/** This limit leaves room for kinds of pressure that Kubernetes may add. */
const MAX_PRESSURES = 8;

const text = textPattern("must be printable ASCII", /^[ -~]*$/).check(z.maxLength(FACT_MAX_LENGTH));
/** The free space, rounded down to one of `DISK_STEPS`. */
const diskFree = z.int().check(z.gte(0), z.lte(100));
/** The use, rounded down to one of `LOAD_STEPS`. */
const used = z.int().check(z.gte(0), z.lte(100));

export const nodeFacts = z.object({
  name: text,
  /** Absent for a ready node. */
  notReadySince: z.optional(timestamp),
  pressure: z.optional(z.array(openEnum(PRESSURES)).check(z.maxLength(MAX_PRESSURES))),
  /** The version of the node's kubelet. */
  kubernetes: text,
  os: text,
  kernel: text,
  architecture: text,
  diskFree: z.optional(diskFree),
  memoryUsed: z.optional(used),
  cpuUsed: z.optional(used),
});

export const siteFacts = z
  .object({
    /** Nodes with a problem come first. */
    nodes: z.array(nodeFacts).check(z.maxLength(MAX_NODES)),
    /** The number of nodes that are not listed. */
    moreNodes: z.optional(positiveInteger),
    /** The free space on the agent's volume. */
    diskFree: z.optional(diskFree),
    /** Where the agent runs, at a site with several nodes. */
    agent: z.optional(z.object({ node: text, canMove: z.boolean() })),
    /** The earliest expiry among the certificates of the API server and the kubelets. */
    certificateEnds: z.optional(timestamp),
    /** The agent lacks the right to read the nodes, or their disks. */
    forbidden: z.optional(openEnum(["nodes", "disks"])),
  })
  .check(z.refine(fitsReport, `must have at most ${FACTS_MAX_LENGTH} characters`));

export function fitsReport(facts: object): boolean {
  return JSON.stringify(facts).length <= FACTS_MAX_LENGTH;
}

export type NodeFacts = z.infer<typeof nodeFacts>;
export type SiteFacts = z.infer<typeof siteFacts>;

/** Returns a text such as `5 to 10 % free`. */
export function describeDisk(free: number, most = free): string {
  return `${free} to ${DISK_STEPS.find((step) => step > most) ?? 100} % free`;
}
