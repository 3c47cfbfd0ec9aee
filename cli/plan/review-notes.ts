/** This file names edits that change no object now, but decide what reaches the sites later. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import { matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import type { BundleSource } from "../build/bundle-source.ts";
import { type FolderState, historyOf } from "./fleet-state.ts";
import { someOf } from "./plan.ts";
import type { Planning } from "./versions/move.ts";

const PIPELINE_FILE =
  /^\.(?:github|gitea|forgejo)\/(?:workflows|actions)\/|^\.gitlab(?:-ci|\/.*)\.ya?ml$|^(?:azure|bitbucket)-pipelines\.yml$|^Jenkinsfile$|(?:^|\/)CODEOWNERS$/;

/** A pull request is checked by its own copy of these files. */
export function noteChangedChecks({ state: { changed, policyPaths }, plan }: Planning): void {
  const policies = [...changed].filter((file) => policyPaths.some((path) => `${file}/`.startsWith(`${path}/`)));
  const pipeline = [...changed].filter((file) => PIPELINE_FILE.test(file));
  if (policies.length > 0)
    plan.notice("review", policies, `this changes the policies that each version must pass: ${someOf(policies)}`);
  if (pipeline.length > 0)
    plan.notice(
      "review",
      pipeline,
      `this changes the pipeline, which writes this plan and has the keys: ${someOf(pipeline)}`,
    );
}

/** These settings of bundle.yaml are no part of a version, so its diff does not show them. */
export function noteBuildSettings({ plan }: Planning, { path, source, sourceAtBase: before }: FolderState): void {
  const file = `${path}/bundle.yaml`;
  if (before === undefined) return;
  const withoutTags = (each: BundleSource) => ({
    ...each,
    images: each.images.flatMap(({ tag: _tag, ...rule }) => ((rule.semver ?? rule.pattern) ? rule : [])),
  });
  for (const key of ["cosign", "images", "imageMirror", "plainSecrets", "rollouts"] as const) {
    const [from, to] = [before, source].map((each) => JSON.stringify(withoutTags(each)[key]) ?? "(none)");
    if (from !== to) plan.notice("review", [file], `${file} changes \`${key}\` from ${from} to ${to}`);
  }
}

/** Without a hub, a site is taken to run the bundles of the rollouts that select it. */
export function noteDroppedBundles({ state, runs, plan }: Planning): void {
  const { rollouts, records } = state;
  const edited = [...records.values()].flatMap(({ before, record }) =>
    before === null || record.retired === true || equalJson(before.bundles, record.bundles) ? [] : { before, record },
  );
  if (edited.length === 0) return;
  const reported = new Map(runs.fleet.sites.map((site) => [site.id, site.runs]));
  const { knowsSites } = runs;
  const dropped = edited.flatMap(({ before, record: { id, bundles } }) => {
    const selecting = rollouts.map(({ spec }) => spec).filter(({ sites }) => matchesLabels(sites, before.labels));
    const running = new Set((knowsSites ? (reported.get(id) ?? []) : selecting).map(({ bundle }) => bundle));
    return [...running]
      .filter((bundle) => matchesAnyPattern(before.bundles, bundle) && !matchesAnyPattern(bundles, bundle))
      .map((bundle) => ({ bundle, id }));
  });
  for (const [bundle, sites] of Map.groupBy(dropped, (each) => each.bundle))
    plan.notice(
      "warning",
      ["sites"],
      `${bundle} runs at ${someOf(sites.map(({ id }) => id))}, but \`bundles\` no longer lists it there. Its objects stay, and get no update or rollback. Keep it in the list, or first remove it with \`skerry bundle remove ${bundle} --selector LABELS\``,
    );
}

/** Names the sites that a narrower selector or a deleted file leaves without any rollout. */
export function noteUnselectedSites({ state, runs, plan }: Planning): void {
  const { rollouts } = state;
  const { knowsSites } = runs;
  for (const [file, { spec: before, isDeleted }] of state.formerRollouts) {
    // An invalid file keeps its sites, and has its own error.
    if (!isDeleted && rollouts.every((each) => each.file !== file)) continue;
    const { bundle } = before;
    const selectors = rollouts.flatMap(({ spec }) => (spec.bundle === bundle ? [spec.sites] : []));
    if (selectors.some((selector) => equalJson(selector, before.sites))) continue;
    const { versions } = historyOf(state, bundle);
    const left = runs.fleet.sites.flatMap(({ id, labels, bundles, runs: items }) => {
      if (!matchesLabels(before.sites, labels) || selectors.some((each) => matchesLabels(each, labels))) return [];
      const item = items.find((each) => each.bundle === bundle);
      if (knowsSites ? item === undefined : !matchesAnyPattern(bundles, bundle)) return [];
      const running = versions.find(({ digest, manifest }) =>
        item === undefined ? manifest.version === before.version : digest.startsWith(item.digest),
      )?.manifest;
      return running?.remove === true ? [] : { id, kept: `${bundle} ${running?.version ?? "as it is"}` };
    });
    for (const [kept, sites] of Map.groupBy(left, (site) => site.kept))
      plan.notice(
        "warning",
        [file],
        `${file} no longer selects ${someOf(sites.map(({ id }) => id))}, and no other file does. These sites keep ${kept}, and get no update or rollback. Select them in another file, or first run \`skerry bundle remove ${bundle} --selector LABELS\``,
      );
  }
}
