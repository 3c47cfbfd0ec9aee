import { join } from "node:path";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { formatSelector } from "../../shared/contract/documents/format-selector.ts";
import type { Labels, VariableValues } from "../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { withSecrets } from "../../shared/contract/documents/site-secrets.ts";
import { AppError } from "../../shared/errors.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { type RenderedBundle, render } from "../../shared/render/render.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { verifyFiles, verifyForSite } from "../../shared/verify/bundle.ts";
import { type VerifiedFile, verifyStoredFile } from "../../shared/verify/bundle-file.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { verifySiteRecord } from "../../shared/verify/site-record.ts";
import { readSignedDocument } from "../sign/signed-files.ts";
import type { VersionContent } from "./versions.ts";

/**
 * Renders the objects that a site applies, with the site's signed record and the same code as at
 * the site. A rollout's values are unknown here, and encrypted values are shown as `sealed:<hash>`.
 * A version that is not published yet needs no signatures. `site` is an id, or a new site's labels.
 */
export async function renderForSite(
  folder: string,
  version: VersionContent,
  site: string | Labels,
  root: TrustedRoot,
): Promise<KubeObject[]> {
  const record = typeof site === "string" ? await signedRecord(folder, site, root) : newRecord(site, version.manifest);
  return renderWithRecord(version, record, root, {}).objects.map(({ object }) => object);
}

export function renderWithRecord(
  version: VersionContent,
  record: SiteRecord,
  root: TrustedRoot,
  hubValues: VariableValues,
): RenderedBundle {
  // The view describes a site without any committed version, and without a synchronized clock.
  const view = { record, marks: null, known: [], now: 0, synced: false };
  const verified = verifyForSite(
    version.document,
    version.manifest.name,
    version.state === "built" ? withoutThresholds(root) : root,
    view,
  );
  const bytesOf = new Map(version.files.map(({ path, bytes }) => [path, bytes]));
  const files = verified.manifest.files.map(({ path, sha256 }): [string, VerifiedFile] => {
    return [sha256, verifyStoredFile(sha256, bytesOf.get(path) ?? new Uint8Array())];
  });
  return render(verifyFiles(verified, new Map(files)), { record, hubValues });
}

export async function signedRecord(folder: string, site: string, root: TrustedRoot): Promise<SiteRecord> {
  const where = `sites/${site}.json`;
  const signed = await readSignedDocument(join(folder, where));
  if (signed === null) {
    const fix = `correct the site id, or sign a record: \`skerry site sign ${shellLine(site)}.yaml --key FILE\``;
    throw new AppError("not-found", `site ${site} has no record`, { where, fix });
  }
  return verifySiteRecord(signed, site, root);
}

/** The site has a made-up value for each secret variable, since these are never shown. */
function newRecord(labels: Labels, { name, fleet, createdAt, secretVariables = [] }: BundleManifest): SiteRecord {
  const sealed = Object.fromEntries(secretVariables.map((variable) => [variable, { entry: "", sealed: "" }]));
  const values = withSecrets({}, { number: 1, bundles: { [name]: { values: sealed } } });
  const id = `with ${formatSelector(labels) || "no labels"}`;
  return {
    id,
    fleet,
    root: 1,
    number: 1,
    createdAt,
    labels,
    values,
    bundles: [name],
    reportKeys: [],
    groups: {},
    floors: {},
  };
}

/** Returns a copy of the root under which bundles need no signature. */
function withoutThresholds(root: TrustedRoot): TrustedRoot {
  const bundles = root.document.bundles.map((delegation) => ({ ...delegation, threshold: 0 }));
  return { ...root, document: { ...root.document, bundles } };
}
