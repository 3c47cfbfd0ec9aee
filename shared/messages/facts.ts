import * as z from "zod/mini";
import { positiveInteger, textPattern, timestamp } from "../documents/schema-types.ts";

/** What a site says of its machines. It is only shown: no decision may depend on it. */

/** The hub has the facts of all sites in memory. */
export const MAX_NODES = 6;
export const FACTS_MAX_LENGTH = 1200;
export const FACT_MAX_LENGTH = 63;

/** Percent of a disk that is free. They are finer where the kubelet begins to evict Pods. */
export const DISK_STEPS = [0, 5, 10, 15, 20, 30, 50, 75] as const;
/** Below this, the kubelet cannot make room by deleting images. At 10 or 5, it evicts Pods. */
export const LOW_DISK = 15;
export const PRESSURES = ["DiskPressure", "MemoryPressure", "PIDPressure"] as const;

const text = textPattern("must be printable ASCII", /^[ -~]*$/).check(z.maxLength(FACT_MAX_LENGTH));
/** The highest of `DISK_STEPS` that the free space reaches. */
const diskFree = z.int().check(z.gte(0), z.lte(100));

export const nodeFacts = z.strictObject({
  name: text,
  /** Absent for a ready node. */
  notReadySince: z.optional(timestamp),
  pressure: z.optional(z.array(z.enum(PRESSURES)).check(z.maxLength(PRESSURES.length))),
  /** The version of its kubelet. */
  kubernetes: text,
  os: text,
  kernel: text,
  architecture: text,
  diskFree: z.optional(diskFree),
});

export const siteFacts = z
  .strictObject({
    /** Those with a problem come first. */
    nodes: z.array(nodeFacts).check(z.maxLength(MAX_NODES)),
    /** The number of further ones. */
    moreNodes: z.optional(positiveInteger),
    /** Of the agent's volume. */
    diskFree: z.optional(diskFree),
    /** Where the agent runs, at a site with several nodes. */
    agent: z.optional(z.strictObject({ node: text, canMove: z.boolean() })),
    /** The first end among the API server and, from 0.5.0 on, the kubelets. */
    certificateEnds: z.optional(timestamp),
    /** The agent lacks the right to read the nodes, or their disks. */
    forbidden: z.optional(z.enum(["nodes", "disks"])),
  })
  .check(z.refine(fitsReport, `must have at most ${FACTS_MAX_LENGTH} characters`));

export function fitsReport(facts: object): boolean {
  return JSON.stringify(facts).length <= FACTS_MAX_LENGTH;
}

export type NodeFacts = z.infer<typeof nodeFacts>;
export type SiteFacts = z.infer<typeof siteFacts>;

/** `5 to 10 % free`. */
export function describeDisk(free: number): string {
  return `${free} to ${DISK_STEPS.find((step) => step > free) ?? 100} % free`;
}
