import type { BundleManifest } from "../../shared/documents/bundle-manifest.ts";
import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { matchesAnyPattern } from "../../shared/documents/schema-types.ts";
import { sealedValuesOf } from "../../shared/documents/site-secrets.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import { nameSites } from "./change-records.ts";

/** A missing value is only a warning, because an overlay may remove the Secret at these sites. */
export async function missingValueWarnings(folder: string, manifest: BundleManifest): Promise<string[]> {
  const { name: bundle, scope, secretVariables = [] } = manifest;
  const records = (secretVariables.length === 0 ? [] : await readSiteRecords(folder)).filter(
    ({ retired, bundles, labels }) =>
      retired !== true && matchesAnyPattern(bundles, bundle) && scope.some(({ sites }) => matchesLabels(sites, labels)),
  );
  return secretVariables.flatMap((name) => {
    const without = records.filter((record) => sealedValuesOf(record, bundle)[name] === undefined);
    if (without.length === 0) return [];
    const sites = nameSites(without.map((record) => ({ record, published: record })));
    return [
      `${name} has no value at ${sites}, so they refuse this version; run \`skerry secret set ${bundle} ${name}\``,
    ];
  });
}
