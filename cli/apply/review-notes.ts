/** This file names edits that change no object now, but decide what reaches the sites later. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import { matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import type { BundleSource } from "../build/bundle-source.ts";
import { sourceAt } from "../build/content/source-paths.ts";
import { readHistory } from "../git/bundle-history.ts";
import { type Comparison, type SourceFolder, someOf } from "./comparison.ts";
import { rolloutAtBase } from "./fleet-files.ts";
import type { RunPreview } from "./run-preview.ts";

const PIPELINE_FILE =
  /^\.(?:github|gitea|forgejo)\/(?:workflows|actions)\/|^\.gitlab(?:-ci|\/.*)\.ya?ml$|^(?:azure|bitbucket)-pipelines\.yml$|^Jenkinsfile$|(?:^|\/)CODEOWNERS$/;

/** A pull request is checked by its own copy of these files. */
export function noteChangedChecks({ changed, policyPaths, notice }: Comparison): void {
  const policies = [...changed].filter((file) => policyPaths.some((path) => `${file}/`.startsWith(`${path}/`)));
  const pipeline = [...changed].filter((file) => PIPELINE_FILE.test(file));
  if (policies.length > 0)
    notice("review", policies, `this changes the policies that each version must pass: ${someOf(policies)}`);
  if (pipeline.length > 0)
    notice(
      "review",
      pipeline,
      `this changes the pipeline, which writes this plan and has the keys: ${someOf(pipeline)}`,
    );
}

/** These settings of bundle.yaml are no part of a version, so its diff does not show them. */
export async function noteBuildSettings(
  { signing, base, changed, notice }: Comparison,
  { path, source }: SourceFolder,
): Promise<void> {
  const file = `${path}/bundle.yaml`;
  const before =
    changed.has(file) && (await sourceAt({ folder: signing.checkout.repository.folder, path, treeish: base }));
  if (!before) return;
  const withoutTags = (each: BundleSource) => ({
    ...each,
    images: each.images.flatMap(({ tag: _tag, ...rule }) => ((rule.semver ?? rule.pattern) ? rule : [])),
  });
  for (const key of ["cosign", "images", "imageMirror", "plainSecrets", "rollouts"] as const) {
    const [from, to] = [before, source].map((each) => JSON.stringify(withoutTags(each)[key]) ?? "(none)");
    if (from !== to) notice("review", [file], `${file} changes \`${key}\` from ${from} to ${to}`);
  }
}

/** Without a hub, a site is taken to run the bundles of the rollouts that select it. */
export async function noteDroppedBundles({ notice, rollouts }: Comparison, runs: RunPreview): Promise<void> {
  const edited = [...runs.records.values()].flatMap(({ before, record }) =>
    before === null || record.retired === true || equalJson(before.bundles, record.bundles) ? [] : { before, record },
  );
  if (edited.length === 0) return;
  const reported = new Map((await runs.fleet()).sites.map((site) => [site.id, site.runs]));
  const knowsSites = await runs.knowsSites();
  const dropped = edited.flatMap(({ before, record: { id, bundles } }) => {
    const selecting = rollouts.map(({ spec }) => spec).filter(({ sites }) => matchesLabels(sites, before.labels));
    const running = new Set((knowsSites ? (reported.get(id) ?? []) : selecting).map(({ bundle }) => bundle));
    return [...running]
      .filter((bundle) => matchesAnyPattern(before.bundles, bundle) && !matchesAnyPattern(bundles, bundle))
      .map((bundle) => ({ bundle, id }));
  });
  for (const [bundle, sites] of Map.groupBy(dropped, (each) => each.bundle))
    notice(
      "warning",
      ["sites"],
      `${bundle} runs at ${someOf(sites.map(({ id }) => id))}, but \`bundles\` no longer lists it there. Its objects stay, and get no update or rollback. Keep it in the list, or first remove it with \`skerry bundle remove ${bundle} --selector LABELS\``,
    );
}

/** Names the sites that a narrower selector or a deleted file leaves without any rollout. */
export async function noteUnselectedSites(comparison: Comparison, runs: RunPreview): Promise<void> {
  const { rollouts } = comparison;
  for (const file of [...comparison.changed].filter((each) => /^rollouts\/[^/]+\.yaml$/.test(each))) {
    const before = await rolloutAtBase(comparison, file);
    const exists = existsSync(join(comparison.signing.checkout.repository.folder, file));
    // An invalid file keeps its sites, and has its own error.
    if (before === null || (exists && rollouts.every((each) => each.file !== file))) continue;
    const { bundle } = before;
    const selectors = rollouts.flatMap(({ spec }) => (spec.bundle === bundle ? [spec.sites] : []));
    if (selectors.some((selector) => equalJson(selector, before.sites))) continue;
    const { versions } = await readHistory(comparison.signing.checkout.repository, bundle);
    const knowsSites = await runs.knowsSites(bundle);
    const left = (await runs.fleet(bundle)).sites.flatMap(({ id, labels, bundles, runs: items }) => {
      if (!matchesLabels(before.sites, labels) || selectors.some((each) => matchesLabels(each, labels))) return [];
      const item = items.find((each) => each.bundle === bundle);
      if (knowsSites ? item === undefined : !matchesAnyPattern(bundles, bundle)) return [];
      const running = versions.find(({ digest, manifest }) =>
        item === undefined ? manifest.version === before.version : digest.startsWith(item.digest),
      )?.manifest;
      return running?.remove === true ? [] : { id, kept: `${bundle} ${running?.version ?? "as it is"}` };
    });
    for (const [kept, sites] of Map.groupBy(left, (site) => site.kept))
      comparison.notice(
        "warning",
        [file],
        `${file} no longer selects ${someOf(sites.map(({ id }) => id))}, and no other file does. These sites keep ${kept}, and get no update or rollback. Select them in another file, or first run \`skerry bundle remove ${bundle} --selector LABELS\``,
      );
  }
}
