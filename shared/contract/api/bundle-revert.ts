import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { dnsLabel, siteId, version } from "../documents/schema-types.ts";
import { revertView } from "./fleet.ts";
import { seenState, siteVerbRequest } from "./verb.ts";

/** These schemas describe `/api/v1/bundles/{name}/revert`. */

/** The default is the newest version that has completed before the present one. */
export const bundleRevertQuery = z.strictObject({ to: z.optional(version) });

export const bundleRevertRequest = z.strictObject({
  ...siteVerbRequest.shape,
  ...bundleRevertQuery.shape,
  seen: seenState,
});

/** Describes sites for which the revert has the same result. */
const siteGroup = z.object({
  sites: z.array(siteId),
  from: version,
  /** This equals `from` if the sites keep their version. */
  to: version,
  /** The sites have missed this version, and update to it afterwards. */
  later: z.optional(version),
  waitsFor: z.optional(openEnum(["connection", "hold", "drive"])),
  /** Is set if the sites get the older values of an earlier site record. */
  olderValues: z.optional(z.literal(true)),
  /** Says why `to` refuses the values that the sites would otherwise keep. */
  refusal: z.optional(z.string()),
  /** If `to` is one of the reverted versions, this says why the sites cannot go back further. */
  limit: z.optional(z.string()),
});

const { left, jobs, migrated, mayFail, deletes, needed } = revertView.shape;

/** `GET` answers with what the revert would do, and `POST` with what it has begun to do. */
export const bundleRevertView = z.object({
  bundle: dnsLabel,
  /** This is null if no earlier version has completed, or if there are `choices`. */
  to: z.nullable(version),
  /** Is set if the rollouts would go back to different versions. `POST` then needs `to`. */
  choices: z.optional(z.array(z.object({ to: version, rollouts: z.array(dnsLabel) }))),
  /** Lists the reverted versions after `to`, the lowest first. */
  versions: z.array(version),
  /** Lists those of `versions` that were reverted before, and that the request does not concern. */
  revertedBefore: z.optional(z.array(version)),
  /** Lists the runs that the request changes. It is empty if all of them are reverted already. */
  runs: z.array(z.object({ id: dnsLabel, rollout: dnsLabel })),
  /** Names the rollouts of the bundle that the person may see, but not change. */
  otherRollouts: z.optional(z.array(dnsLabel)),
  groups: z.array(siteGroup),
  left,
  jobs,
  migrated,
  mayFail,
  deletes,
  needed,
  /** Stands for `to` and `versions`. A request can send it back as `seen`. */
  stateId: z.optional(z.string()),
  /** This command takes the change out of `main`. It is null without `to` or `versions`. */
  git: z.nullable(z.string()),
});

export type BundleRevertView = z.infer<typeof bundleRevertView>;
