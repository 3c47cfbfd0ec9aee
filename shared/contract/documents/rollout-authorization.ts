import * as z from "zod/mini";
import { dnsLabel, positiveInteger, sha256 } from "./schema-types.ts";

/**
 * `skerry-move@v1` authorises the content of one rollout file. If the root has the role `move`, the
 * hub requires this document for every rollout file.
 */

export const ROLLOUT_AUTHORIZATION_NAMESPACE = "skerry-move@v1";
export const ROLLOUT_AUTHORIZATION_MAX_BYTES = 16 * 1024;

export const rolloutAuthorization = z.strictObject({
  fleet: dnsLabel,
  /** The name of the rollout, as in `rollouts/<name>.yaml`. */
  name: dnsLabel,
  /** Increases with every change of the file. The hub refuses a lower number than it has seen. */
  number: positiveInteger,
  /** The hash of the exact bytes of the rollout file. */
  sha256,
});

export type RolloutAuthorization = z.infer<typeof rolloutAuthorization>;
