import type { V1Namespace } from "@kubernetes/client-node";
import type { AsJson } from "../../shared/kubernetes/api-types.ts";
import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import { type Kube, KubeError, type Selection } from "../kube/kube.ts";
import type { LiveState } from "../observe/live-state.ts";
import { type Owner, parseSecret, SECRET, toSecret } from "./backup-secret.ts";
import type { BackupStorage } from "./site-backup.ts";

/** This differs from the field manager of bundles, because no bundle may own the backup. */
const BACKUP_FIELD_MANAGER = "skerry-keep";
const APPLY_OPTIONS = { manager: BACKUP_FIELD_MANAGER, force: true, dryRun: false };

export const BACKUP_SELECTION: Selection = { namespace: SECRET.namespace, name: SECRET.name };

/**
 * Stores the backup in one Secret. Creates the namespace if it is missing, which happens when the
 * agent runs outside of the cluster.
 */
export function kubeBackup(
  owner: Owner,
  { kube, live }: { kube: Kube; live: Pick<LiveState, "watchKinds" | "view" | "recordApplied"> },
): BackupStorage {
  live.watchKinds([SECRET]);
  const apply = async (object: Parameters<Kube["apply"]>[0]) => (await kube.apply(object, APPLY_OPTIONS)).object;
  return {
    read: async () => {
      const object = await kube.get(SECRET);
      if (object !== null) live.recordApplied(object);
      return parseSecret(object, owner);
    },
    write: async (backup, version) => {
      const secret = toSecret(backup, owner, version);
      try {
        const written = await apply(secret).catch(async (error: unknown) => {
          if (!(error instanceof KubeError) || error.errorClass !== "missing-namespace") throw error;
          await apply({
            apiVersion: "v1",
            kind: "Namespace",
            metadata: { name: SECRET.namespace },
          } satisfies AsJson<V1Namespace>);
          return apply(secret);
        });
        live.recordApplied(written);
        return String(written.metadata["resourceVersion"]);
      } catch (error) {
        if (error instanceof KubeError && error.errorClass === "conflict") return null;
        throw error;
      }
    },
    watchedVersion: () => {
      const { objects, unseen } = live.view();
      if (unseen.size > 0) return "unseen";
      return objects.get(formatRef(SECRET))?.resourceVersion ?? "gone";
    },
  };
}
