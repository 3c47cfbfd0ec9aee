/** This file decides which files an import adds to the fleet repository. */
import { join, posix } from "node:path";
import type { Labels } from "../../../shared/contract/documents/schema-types.ts";
import { decodeText } from "../../../shared/files/decode-text.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import type { Journal } from "../../../shared/ports.ts";
import { listJoinBatches } from "../../join/join-files.ts";
import { readBytesOrNull } from "../../sign/signed-files.ts";
import { readFleetLabels, readSiteRecords } from "../../sign/write-site-records.ts";
import type { SecretSource } from "../sops/secret-sources.ts";
import { type Application, takeName } from "./application.ts";
import { type Conversion, type Converted, isImported } from "./convert/convert.ts";
import { type Draft, type Files, filesOf } from "./convert/draft.ts";
import { rolloutYaml } from "./convert/rollout.ts";
import { attemptAll } from "./findings.ts";
import { SiteList } from "./fleet/site-list.ts";
import { equalGroups } from "./fleet/variants.ts";
import type { Joining } from "./next-steps.ts";
import type { OldRepository } from "./old/repository.ts";
import { draftNotes } from "./report.ts";
import { sharedRequirements } from "./select.ts";
import { Output, SITES_FILE } from "./write-files.ts";

interface Results {
  all: readonly Application[];
  converted: readonly Converted[];
  clusters: ReadonlyMap<string, Labels>;
}

/** Returns null after the import of a single cluster, whose bundles are for all sites. */
export async function writeBundles(
  journal: Journal,
  fleet: string,
  { old, owners, root }: Conversion,
  { all, converted, clusters }: Results,
): Promise<Joining | null> {
  const proved = converted.filter(isImported).map(({ draft }) => draft.name);
  const requirements = sharedRequirements(all, new Set([...proved, ...(await listFolder(join(fleet, "bundles")))]));
  const records = (await readSiteRecords(fleet)).filter(({ retired }) => retired !== true);
  const readList = async (): Promise<SiteList> => {
    const text = decodeText((await readBytesOrNull(join(fleet, SITES_FILE))) ?? new Uint8Array(), SITES_FILE);
    return new SiteList(text, SITES_FILE, records, clusters, await readFleetLabels(fleet));
  };
  const list = clusters.size === 0 ? null : await readList();
  const output = new Output(fleet, journal);
  for (const each of converted) {
    const { applications, draft, comparisons } = each;
    const { name } = draft;
    const takeover = [...comparisons.values()].flatMap((comparison) => comparison.takeover);
    const own = filesOf(draft, { requires: requirements.get(name) ?? [], takeover });
    const files: Files = new Map([...own].map(([path, content]) => [posix.join("bundles", name, path), content]));
    let earlier: string | undefined;
    for (const [rollout, { selector }] of draft.rollouts) {
      files.set(`rollouts/${rollout}.yaml`, rolloutYaml(name, selector, earlier));
      earlier = rollout;
    }
    const notes = isImported(each) ? await attemptAll(applications, () => output.addBundle(name, files, old)) : null;
    applications[0]?.notes.push(...(notes ?? []));
    if (isImported(each)) list?.setBundle(draft);
    const hasDraft = !isImported(each) && draft.files.size > 0;
    output.setDraft(name, hasDraft ? files.set("NOTES.txt", old.variables.named(draftNotes(applications))) : new Map());
  }
  const drafts = converted.filter(isImported).map(({ draft }) => draft);
  output.setOwners(owners);
  output.setSecrets(secretSources(old, drafts, list));
  const { ids = [], text = "" } = list?.format() ?? {};
  if (ids.length > 0) output.setSites(text);
  await output.write();
  if (list === null) return null;
  const known = new Set(records.map(({ id }) => id));
  const unknown = ids.filter((id) => !known.has(id)).length;
  return {
    batch: unknown === 0 ? null : takeName("import", new Set(await listJoinBatches(fleet))),
    addsBundles: unknown < ids.length || root.rights !== "follow",
    listWarnings: ids.length === 0 ? [] : await list.warnings(),
  };
}

/** A value is set for all sites of a bundle only if its clusters read it from the same file. */
function secretSources({ files }: OldRepository, drafts: readonly Draft[], list: SiteList | null): object | null {
  const bundles: Record<string, Record<string, SecretSource>> = {};
  const bySite: Record<string, Record<string, Record<string, SecretSource>>> = {};
  for (const { name: bundle, sites } of drafts) {
    const all = [...sites].flatMap(([cluster, { variables }]) =>
      [...variables].flatMap(([name, { source }]) =>
        source ? [{ cluster, name, source: { ...source, file: files.original(source.file) } }] : [],
      ),
    );
    for (const same of equalGroups(all, ({ name }) => name)) {
      const { name, source } = same[0];
      const sharing = equalGroups(same, (each) => each.source)[0]?.length;
      if (list === null || (sharing === sites.size && sharing > 1))
        bundles[bundle] = { ...bundles[bundle], [name]: source };
      else
        bySite[bundle] = {
          ...bySite[bundle],
          [name]: Object.fromEntries(same.map((each) => [list.siteOf(each.cluster), each.source])),
        };
    }
  }
  if (Object.keys(bySite).length > 0) return { bundles, bySite };
  return Object.keys(bundles).length > 0 ? { bundles } : null;
}
