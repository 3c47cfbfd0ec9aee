import { webAddressOf } from "../../shared/contract/documents/root.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { siteAuthorization } from "../../shared/crypto/site-login.ts";
import { parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { AppError } from "../../shared/errors.ts";
import type { Connector } from "../../shared/http/connect.ts";
import { recordBranch, type Source } from "../../shared/source/source.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { verifySiteRecord } from "../../shared/verify/site-record.ts";
import { ownerOf, parseSecret, SECRET } from "../identity/backup-secret.ts";
import type { Kube } from "../kube/kube.ts";
import { openHubMirror } from "../sources/open-hub-mirror.ts";

/**
 * Returns the bundles in the signed record of this cluster's site, which may be more than its join
 * file names. The request to the hub is signed with the site's report key. Throws `AppError`.
 */
export async function siteBundles(
  kube: Pick<Kube, "get">,
  root: TrustedRoot,
  connector: Connector,
  drive?: Source,
): Promise<string[]> {
  const secret = await kube.get(SECRET);
  const owner = ownerOf(secret);
  const backup = owner && parseSecret(secret, owner);
  const key = backup !== null && "kept" in backup ? backup.kept.reportKey : null;
  if (owner === null || key === null) throw new AppError("not-found", "the cluster does not have the key of the site");
  const { fleet, site } = owner;
  const source =
    drive ??
    openHubMirror({
      hubs: () =>
        root.document.hubs.flatMap((hub) => {
          const url = webAddressOf(hub);
          return url === null ? [] : [{ url, pins: hub.ca }];
        }),
      onUntrusted: () => {},
      login: (nonce, host) => siteAuthorization({ fleet, site, host, nonce }, parsePrivateKey(key)),
      connector,
    });
  try {
    const branch = recordBranch(sha256Hex(site));
    const head = (await source.heads([branch])).get(branch);
    const record = head === undefined ? null : await source.record(head, site);
    if (record === null) throw new AppError("not-found", `${source.address} has no record of site ${site}`);
    return verifySiteRecord(record, site, root).bundles;
  } finally {
    await source.close();
  }
}
