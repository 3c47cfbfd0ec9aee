import * as z from "zod/mini";
import { positiveInteger } from "../documents/schema-types.ts";
import { nodeFacts, siteFacts } from "../messages/facts.ts";

/** Describes a site's machines, as the site last reported them. */
export const factsView = z.object({
  ...siteFacts.shape,
  nodes: z.array(z.object(nodeFacts.shape)),
  /** The error is given in steps of a minute, and is positive if the site's clock is ahead. */
  clockErrorSeconds: z.int(),
  /** This is the number of the root that the site trusts. */
  root: positiveInteger,
});

export type FactsView = z.infer<typeof factsView>;
