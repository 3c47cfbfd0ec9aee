import * as z from "zod/mini";

/** Sites that are alike share a group, so a large fleet needs little more than its ids. */
export const agentList = z.object({
  groups: z.array(
    z.object({
      /** This is the agent's version, or null if the site has never connected. */
      agent: z.nullable(z.string()),
      architectures: z.array(z.string()),
      /** This is the short digest of the requested bundle, if the sites have committed it. */
      committed: z.nullable(z.string()),
      sites: z.array(z.string()),
    }),
  ),
});
export type AgentList = z.infer<typeof agentList>;
