import { isNetworkSetting } from "../../../shared/contract/documents/network-settings.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { SECRETS_KEY, sealedValuesOf } from "../../../shared/contract/documents/site-secrets.ts";
import { ageDecrypt } from "../../../shared/crypto/age-file.ts";
import { type AgeIdentity, parseAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { openValue } from "../../../shared/crypto/sealed-value.ts";
import type { DecryptedSecrets } from "../../../shared/render/encrypted-secret.ts";
import type { VerifiedBundle } from "../../../shared/verify/bundle.ts";
import { decryptSops, withLocation } from "./sops.ts";

/**
 * Uses the values and group keys in the site record, which are encrypted for the box key `box`.
 * Throws `key` if they are encrypted for another key.
 */
export function decryptSecrets(bundle: VerifiedBundle, record: SiteRecord, box: AgeIdentity): DecryptedSecrets {
  return new Map([...decryptFiles(bundle, record, box), ...decryptValues(bundle, record, box)]);
}

function decryptValues({ manifest }: VerifiedBundle, record: SiteRecord, box: AgeIdentity): DecryptedSecrets {
  const { name: bundle, secretVariables = [] } = manifest;
  // A bundle must not get the proxy's password by declaring its variable.
  const declared = Object.entries(sealedValuesOf(record, bundle)).filter(
    ([name]) => secretVariables.includes(name) && !isNetworkSetting(bundle, name),
  );
  return new Map(
    declared.map(([name, { sealed }]) => {
      const where = `sites/${record.id}.json /values/${SECRETS_KEY} ${name}`;
      return [`\${${name}}`, withLocation(where, () => openValue(sealed, { site: record.id, bundle, name }, box))];
    }),
  );
}

function decryptFiles({ manifest, files }: VerifiedBundle, record: SiteRecord, box: AgeIdentity): DecryptedSecrets {
  const encrypted = files.filter(({ path }) => manifest.secrets?.includes(path) === true);
  if (encrypted.length === 0) return new Map();
  const groups = new Map(
    Object.entries(record.groups).map(([name, armored]) => [name, groupKey(record, name, armored, box)]),
  );
  return new Map(encrypted.map(({ path, object }) => [path, decryptSops(object, groups, `files/${path}`)]));
}

function groupKey({ id }: SiteRecord, name: string, armored: string, box: AgeIdentity): AgeIdentity {
  return withLocation(`sites/${id}.json /groups/${name}`, () =>
    parseAgeIdentity(ageDecrypt(armored, [box]).toString("utf8")),
  );
}
