import * as z from "zod/mini";
import { positiveInteger } from "../../../shared/documents/schema-types.ts";
import { nodeFacts, siteFacts } from "../../../shared/messages/facts.ts";

/** Later hubs may have more, so the schema takes any text. */
export const MACHINE_WARNINGS = [
  "node", // a node is not ready, or under pressure
  "disk", // a disk is nearly full
  "clock", // the clock of the site differs from that of the hub
  "kubeCertificate", // a certificate of the API server or of a kubelet ends soon
] as const;

/** What a site last said of its machines. */
export const factsView = z.object({
  ...siteFacts.shape,
  nodes: z.array(z.object(nodeFacts.shape)),
  /** In steps of a minute; above 0 where the clock of the site is ahead. */
  clockErrorSeconds: z.int(),
  /** Number of the root that the site trusts. */
  root: positiveInteger,
  /** At most one for each code. */
  warnings: z.array(z.object({ code: z.string(), message: z.string() })),
});

export type MachineWarning = (typeof MACHINE_WARNINGS)[number];
export type FactsView = z.infer<typeof factsView>;
