import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { AppError } from "../../../shared/errors.ts";
import { parseBundleVersion } from "../../../shared/semver.ts";
import type { BundleHistory } from "../../git/bundle-history.ts";
import { type BundleFolder, readCommittedText } from "../../git/repository.ts";
import { type BundleSource, readBundleSource } from "../bundle-source.ts";
import type { Harm } from "../harms.ts";

type ReadHistory = (name: string) => Promise<BundleHistory>;

/**
 * A bundle's requirements come from its source in the same commit, or else from its newest
 * published version.
 */
interface Requirements {
  version: string | undefined;
  requires: NonNullable<BundleManifest["requires"]>;
  where(index: number): string;
}

/** No site could install bundles that require each other. */
export async function refuseRequirementCycle(
  folder: BundleFolder,
  source: BundleSource,
  readHistory: ReadHistory,
): Promise<void> {
  const own = requirementsIn(source);
  const cycle = await findCycle(source.name, async (name) =>
    name === source.name ? own : await readRequirements(name, folder, readHistory),
  );
  if (cycle === null) return;
  const first = own.requires.findIndex(({ bundle }) => bundle === cycle[0]?.needs);
  const links = cycle.map(({ bundle, needs, where }) => `${bundle} requires ${needs} (${where})`);
  throw new AppError("schema", `the bundles require each other: ${links.join(", ")}`, {
    where: source.where(`/requires/${first}`),
    fix: "remove one of these requirements",
  });
}

/** Finds the versions that `atLeast` cannot compare, for which sites would wait forever. */
export async function unmetRequirements(
  folder: BundleFolder,
  source: BundleSource,
  readHistory: ReadHistory,
): Promise<Harm[]> {
  const harms: Harm[] = [];
  for (const [index, { bundle, atLeast }] of (source.policy.requires ?? []).entries()) {
    const { version } = await readRequirements(bundle, folder, readHistory);
    if (version === undefined || parseBundleVersion(version) !== null) continue;
    harms.push({
      kind: "unmet-requirement",
      subject: bundle,
      details: atLeast,
      message: `${bundle} has version ${version}, which is not a semantic version, so it is never at least ${atLeast}, and sites would wait forever`,
      fix: `give ${bundle} a version such as ${atLeast}, or remove the requirement`,
      where: source.where(`/requires/${index}`),
    });
  }
  return harms;
}

interface Link {
  bundle: string;
  needs: string;
  where: string;
}

/**
 * Returns the requirements that lead from a bundle back to itself, or null if there is no cycle.
 */
async function findCycle(
  start: string,
  requirementsOf: (name: string) => Promise<Requirements>,
): Promise<Link[] | null> {
  const seen = new Set<string>();
  const search = async (bundle: string, path: readonly Link[]): Promise<Link[] | null> => {
    const { requires, where } = await requirementsOf(bundle);
    for (const [index, { bundle: needs }] of requires.entries()) {
      const longerPath = [...path, { bundle, needs, where: where(index) }];
      // The manifest's schema already refuses a bundle that requires itself.
      if (needs === start) return path.length === 0 ? null : longerPath;
      if (seen.has(needs)) continue;
      seen.add(needs);
      const cycle = await search(needs, longerPath);
      if (cycle !== null) return cycle;
    }
    return null;
  };
  return search(start, []);
}

async function readRequirements(name: string, folder: BundleFolder, readHistory: ReadHistory): Promise<Requirements> {
  const file = `bundles/${name}/bundle.yaml`;
  const text = await readCommittedText(folder, file);
  const source = text === null ? null : parseOrNull(text, file);
  if (source?.name === name) return requirementsIn(source);
  const newest = (await readHistory(name)).versions[0]?.manifest;
  return { version: newest?.version, requires: newest?.requires ?? [], where: () => `${name}@${newest?.version}` };
}

function requirementsIn({ version, policy, where }: BundleSource): Requirements {
  return { version, requires: policy.requires ?? [], where: (index) => where(`/requires/${index}`) };
}

/** An invalid source of another bundle is reported when that bundle is built. */
function parseOrNull(text: string, file: string): BundleSource | null {
  try {
    return readBundleSource(text, file);
  } catch (error) {
    if (error instanceof AppError) return null;
    throw error;
  }
}
