import type { NetworkSettings } from "../../shared/contract/documents/network-settings.ts";
import { parseAgeIdentity } from "../../shared/crypto/age-key.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { ownerOf, parseSecret } from "../identity/backup-secret.ts";
import { parseHistory, unsealSettings } from "../network/settings-history.ts";

/**
 * Returns the signed network settings with which the agent last reached its hub, from the agent's
 * backup Secret. Returns no settings if they cannot be read.
 */
export function signedSettingsIn(secret: KubeObject | null): NetworkSettings {
  const owner = ownerOf(secret);
  const backup = owner && parseSecret(secret, owner);
  if (owner === null || backup === null || !("kept" in backup)) return {};
  const { network, boxKey } = backup.kept;
  try {
    return unsealSettings(parseHistory(network).used, owner.site, parseAgeIdentity(boxKey ?? ""));
  } catch {
    return {};
  }
}
