/**
 * Earlier releases named some harms without their details, as in `install-job:Job/shop/setup`. Such
 * a name covers the difference that the folder's last version was published with, and no other.
 */
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { BundleFolder, Repository } from "../git/repository.ts";
import { type Acceptance, type Harm, nameOfHarm } from "./harms.ts";
import { sourcesOf } from "./version-sources.ts";

interface Found {
  harms: readonly Harm[];
  acceptance: Acceptance;
}

/** Adds the full name of each harm that a short name covers. Calls `build` only if it needs to. */
export async function withShortNames(
  repository: Repository,
  now: Found,
  last: BundleManifest | undefined,
  build: (folder: BundleFolder) => Promise<Found | null>,
): Promise<Acceptance> {
  const { acceptance } = now;
  const open = shortlyNamed(now).filter((name) => !acceptance.names.includes(name));
  const folder = open.length === 0 || last === undefined ? null : await sourcesOf(repository, last);
  const earlier = folder === null ? null : await build(folder);
  if (earlier === null) return acceptance;
  const covered = shortlyNamed(earlier);
  return { ...acceptance, names: [...acceptance.names, ...open.filter((name) => covered.includes(name))] };
}

function shortlyNamed({ harms, acceptance }: Found): string[] {
  return harms.filter(({ kind, subject }) => acceptance.names.includes(nameOfHarm({ kind, subject }))).map(nameOfHarm);
}
