/** This file names the ranges and branches that can move between a review and its merge. */

import { shellLine } from "../../shared/shell-line.ts";
import { type BundleSource, gitSourcesOf } from "../build/bundle-source.ts";
import { isOneVersion } from "../build/content/locked-chart.ts";
import type { FolderBuild, FolderState } from "./fleet-state.ts";
import { type PlanWriter, someOf } from "./plan.ts";

/** Names what a release looks up again each time. */
export function rangesOf(source: BundleSource): string[] {
  const { images, content } = source;
  const charts = content.by === "helm" ? content.charts.map(({ chart }) => chart) : [];
  return [
    ...images.flatMap(({ name, semver, pattern }) => ((semver ?? pattern) ? `${semver ?? pattern} of ${name}` : [])),
    ...charts.flatMap((chart) =>
      typeof chart === "string" || isOneVersion(chart) ? [] : `${chart.version} of ${chart.name}`,
    ),
    ...gitSourcesOf(source).flatMap(({ ref }) =>
      ref.kind === "branch" || ref.kind === "semver" ? `\`${ref.kind}\` of the Git source` : [],
    ),
  ];
}

export function noteUnlocked(plan: PlanWriter, build: FolderBuild, paths: readonly string[]): void {
  const { draft, source, chosen = [] } = build;
  const ranges = rangesOf(source);
  if (ranges.length === 0) return;
  const command = `run \`skerry bundle lock ${shellLine(draft.path)}\`, and commit the result`;
  plan.notice(
    "not locked",
    paths,
    `each job looks up ${ranges.join(" and ")} again. This plan has ${chosen.join(", ")}. To lock that, name it in ${draft.path}/bundle.yaml, ${command}`,
  );
}

/** A Git source may be `main` of the fleet repository itself, which the merge is about to move. */
export function noteOwnBranch(plan: PlanWriter, { path, source, readFromMain: files }: FolderState): void {
  if (files.length === 0) return;
  plan.step({
    title: `${source.name} gets the change of ${someOf(files)}, which this plan cannot show`,
    effects: [`${path} reads main as another Git repository. To see such changes, name the files by a relative path`],
    paths: files,
  });
}
