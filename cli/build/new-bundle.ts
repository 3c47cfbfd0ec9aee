import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { delegationFor, type RootDocument } from "../../shared/contract/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { nullIfMissing } from "../../shared/files/list-folder.ts";
import { isUnfinished } from "../../shared/files/unfinished-path.ts";
import type { Journal } from "../../shared/ports.ts";
import { relativePath } from "../relative-path.ts";
import { schemaComment } from "../sign/editor-schemas.ts";
import { readTextOrEmpty, writeJournaled } from "../sign/signed-files.ts";
import { nameInYaml } from "./yaml-text.ts";

const EXAMPLE = "manifests/hello.yaml";

/** Returns true if somebody has put files into the bundle's folder, but no bundle.yaml. */
export async function lacksOnlyBundleYaml(folder: string): Promise<boolean> {
  const files = await filesBelow(folder);
  return !files.includes("bundle.yaml") && files.some((file) => file !== EXAMPLE && !isUnfinished(file));
}

/** These lines of a new bundle.yaml say what the hub may ask of sites. */
export const REPAIR_LINES: string = `# Allows \`skerry site restart\` and \`skerry site suspend\`.
repair: { sites: {}, restart: true, suspendAtMost: 4h }
# Allows \`skerry site logs\` and "Logs" in the web UI. Leave it out if your logs contain secrets.
logs: { sites: {} }
`;

/** Returns the paths of the new files. An interrupted call can be repeated. */
export async function createBundle(
  repository: string,
  name: string,
  root: RootDocument,
  journal: Journal,
): Promise<string[]> {
  // Without a delegation, the first release adds one for the namespaces of the objects.
  const namespaces = delegationFor(root, name)?.namespaces ?? [];
  const folder = `bundles/${name}`;
  const manifestFile = `${folder}/${EXAMPLE}`;
  const manifest = configMapYaml(name, (namespaces[0] ?? name).replace("*", name));
  const existingFiles = await filesBelow(join(repository, folder));
  const isInterrupted = existingFiles.every((file) => isUnfinished(file) || `${folder}/${file}` === manifestFile);
  const existingManifest = await readTextOrEmpty(join(repository, manifestFile));
  if (!isInterrupted || (existingManifest !== "" && existingManifest !== manifest)) {
    throw new AppError("usage", "the bundle already exists", { where: folder });
  }
  const bundleFile = `${folder}/bundle.yaml`;
  await writeJournaled(join(repository, manifestFile), manifest, journal);
  await writeJournaled(
    join(repository, bundleFile),
    schemaComment(repository, folder, "bundle") + bundleYaml(name),
    journal,
  );
  return [manifestFile, bundleFile];
}

async function filesBelow(folder: string): Promise<string[]> {
  const entries = (await readdir(folder, { recursive: true, withFileTypes: true }).catch(nullIfMissing)) ?? [];
  return entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relativePath(folder, join(parentPath, name)));
}

function configMapYaml(name: string, namespace: string): string {
  return `apiVersion: v1
kind: ConfigMap
metadata: { name: ${nameInYaml(name)}, namespace: ${nameInYaml(namespace)} }
data: { greeting: hello }
`;
}

function bundleYaml(name: string): string {
  return `kind: BundleSource/v1
name: ${nameInYaml(name)}
# Raise the version with every release. A published version is never replaced.
version: 0.1.0

# Source of the objects: one of these folders, relative to this file.
content: { manifests: manifests }
# content: { kustomize: . }
# content: { helm: chart, values: values.yaml, namespace: ${nameInYaml(name)} }

# Sites that may run the bundle, by their labels. The first match counts. {} matches every site.
scope: [{ sites: {} }]
# scope: [{ sites: { ring: lab } }, { sites: { role: store }, after: 24h }]

# A site rolls back unless all objects are healthy for holdFor before the deadline. It does not roll
# back for a later crash, so raise holdFor if your application needs longer to warm up.
# health: { holdFor: 2m, deadline: 10m }

${REPAIR_LINES}
# Differences between sites. Write \${REPLICAS} in a value of an object. Other \${...} stay as they are.
# variables:
#   REPLICAS: { type: integer, min: 1, max: 5, default: 1, settable: hub }
#   REGION: { label: region }
# overlays: [{ sites: { region: north }, patch: overlays/north.yaml }]
# With a Helm chart, an overlay can have \`values: FILE\` in place of \`patch\`.

# Secrets that SOPS encrypted. A file outside the content is in the bundle only if it is listed here.
# secrets: [secrets/*.sops.yaml]

# Your own rules. The build and every site check them.
# checks: [{ cel: "object.kind != 'Pod'", message: "no bare pods" }]

# requires: [{ bundle: base, atLeast: 2.1.0 }]
# from: 0.1.0              # oldest version that a site may be upgraded from
# plainSecrets: []         # names of Secrets that may be unencrypted
`;
}
