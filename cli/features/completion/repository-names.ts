/** These names come from Git. The completion of names from the hub does not load this code. */
import { listBundles } from "../../git/bundle-history.ts";
import { openRepository } from "../../git/repository.ts";
import { listVersions } from "../../inspect/versions.ts";
import type { Candidate } from "./complete-words.ts";

export async function bundleNames(folder: string): Promise<Candidate[]> {
  const repository = await openRepository(folder);
  return (await listBundles(repository)).map((text) => ({ text }));
}

export async function versionNames(folder: string, typed: string): Promise<Candidate[]> {
  const repository = await openRepository(folder);
  const [name = "", version] = typed.split("@");
  const bundles = (await listBundles(repository)).filter((each) => each.startsWith(name));
  if (version === undefined && bundles.length > 1) return bundles.map((each) => ({ text: `${each}@` }));
  const versions = await Promise.all(bundles.map((each) => listVersions(repository, each)));
  return versions.flat().map((each) => ({ text: `${each.name}@${each.version}`, description: each.state }));
}
