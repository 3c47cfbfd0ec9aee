import type { V1Secret } from "@kubernetes/client-node";
import { webAddressOf } from "../../shared/contract/documents/root.ts";
import { fromRelay } from "../../shared/contract/messages/relayed-documents.ts";
import type { AsJson } from "../../shared/kubernetes/api-types.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { parseRoot } from "../../shared/verify/root.ts";
import { HUB_ANNOTATION, ownerOf, parseSecret, SECRET } from "../identity/backup-secret.ts";
import type { BackupReading } from "../identity/site-backup.ts";
import type { Kube } from "../kube/kube.ts";

/**
 * Returns the objects that tell the agent the new address of its hub. Returns none if the site's
 * root already names this address.
 */
export async function hubAddressObjects(kube: Pick<Kube, "get">, hub: string): Promise<KubeObject[]> {
  const secret = await kube.get(SECRET);
  const owner = ownerOf(secret);
  if (owner === null) return [];
  if (knownHubs(parseSecret(secret, owner)).includes(hub)) return [];
  const { apiVersion, kind, namespace, name } = SECRET;
  return [
    {
      apiVersion,
      kind,
      metadata: { name, namespace, annotations: { [HUB_ANNOTATION]: hub } },
    } satisfies AsJson<V1Secret>,
  ];
}

/** Older agents store no roots in the backup, and a damaged root must not stop a repair. */
function knownHubs(backup: BackupReading): (string | null)[] {
  const newest = "kept" in backup ? backup.kept.roots?.at(-1) : undefined;
  try {
    return newest === undefined ? [] : parseRoot(fromRelay(newest)).document.hubs.map(webAddressOf);
  } catch {
    return [];
  }
}
