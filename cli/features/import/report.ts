/** This file says what an import has proved, and what it has left out. */

import type { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { Application } from "./application.ts";
import { type Converted, isImported } from "./convert/convert.ts";
import { verdictOf } from "./convert/verdict.ts";
import { NeedsDecision, SAVE_FROM_CLUSTER } from "./findings.ts";
import { compareClusters } from "./fleet/cluster-folders.ts";
import { equalGroups, labelOf } from "./fleet/variants.ts";
import { DRAFTS_FOLDER, SITES_FILE } from "./write-files.ts";

const NAMED_CLUSTERS = 5;
const NAMED_PLACES = 10;

export function report(
  applications: readonly Application[],
  converted: readonly Converted[],
  general: readonly AppError[],
): string[] {
  const done = converted.filter(isImported);
  const failed = applications.filter(({ problems }) => problems.length > 0);
  const failures = Map.groupBy(failed, ({ name }) => name);
  const notes = [...general, ...done.flatMap((each) => each.applications).flatMap((each) => each.notes)];
  const hasDrafts = converted.some((each) => !isImported(each) && each.draft.files.size > 0);
  const clusters = [...new Set(applications.flatMap(({ cluster }) => cluster || []))].toSorted(compareClusters);
  const partly = done.filter(({ draft }) => failures.has(draft.name)).length;
  const total = count(new Set(applications.map(({ name }) => name)).size, "application");
  const inPart = partly === 0 ? "" : `, and ${partly} more for only some clusters`;
  return [
    ...(clusters.length === 0 ? [] : [`Found ${count(clusters.length, "cluster")}: ${listFirst(clusters, 20)}.`, ""]),
    ...section("Imported:", done.flatMap(proofsOf)),
    ...section("Left out or changed:", listed(notes, clusters.length > 0)),
    ...section("Values that need your decision:", decisions(failed.flatMap(({ problems }) => problems))),
    ...section("Not imported:", [...failures.values()].flatMap(problemsOf)),
    `Imported ${done.length - partly} of ${total}${inPart}. Nothing was signed, committed or pushed.`,
    ...(clusters.length > 0 && done.length > 0
      ? [`The sites, with their labels and values, are in ${SITES_FILE}.`]
      : []),
    ...(failed.length === 0
      ? []
      : ["For the others, add the options or change the old checkout as shown above, and import again."]),
    ...(hasDrafts ? [`To finish one by hand instead, start from its draft in ${DRAFTS_FOLDER}.`] : []),
  ];
}

function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`), ""];
}

function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}

/** Clusters with the same result share their lines. */
function proofsOf({ draft, comparisons }: Converted): string[] {
  const groups = equalGroups([...comparisons], (each) => verdictOf(...each));
  const sites = [...draft.sites.values()];
  const values = sites.length > 1 ? [...(sites[0]?.values.keys() ?? [])] : [];
  const variants = equalGroups(sites, ({ labels }) => labels).length;
  const rollouts = [...draft.rollouts.keys()];
  return [
    ...groups.flatMap((same) => verdictOf({ ...same[0][0], name: titleOf(same.map(([each]) => each)) }, same[0][1])),
    ...(draft.bases.length > 0 ? [`  It builds on ${listFirst(draft.bases, NAMED_PLACES)}.`] : []),
    ...(rollouts.length > 1 ? [`  Its environments have the rollout files ${rollouts.join(", ")}.`] : []),
    ...(values.length > 0 ? [`  Each site has its own ${listFirst(values, 10)}.`] : []),
    ...(variants > rollouts.length
      ? [`  Overlays make ${variants} variants, which the label ${labelOf(draft.name)} selects.`]
      : []),
  ];
}

function titleOf(members: readonly Application[]): string {
  const clusters = members.flatMap(({ cluster }) => cluster || []);
  return `${members[0]?.name}${clusters.length === 0 ? "" : ` in ${listFirst(clusters, NAMED_CLUSTERS)}`}`;
}

function problemsOf(members: readonly Application[]): string[] {
  const [name, problems] = [titleOf(members), members.flatMap((each) => each.problems)];
  const names = new Set(problems.filter((each) => each instanceof NeedsDecision).map(({ variable }) => variable.name));
  const others = listed(
    problems.filter((each) => !(each instanceof NeedsDecision)),
    members.length > 1,
  );
  const title = names.size === 0 ? `${name}:` : `${name}: it needs your decision about ${[...names].join(", ")}.`;
  return [title, ...others.map((line) => `  ${line}`)];
}

/** Lists each variable once, with its places and the user's choices. */
function decisions(problems: readonly AppError[]): string[] {
  const all = problems.filter((each) => each instanceof NeedsDecision);
  const groups = equalGroups(all, ({ variable }) => [variable.name, variable.isSecret]).map((uses) => ({
    ...uses[0].variable,
    uses,
  }));
  return groups.flatMap(({ name, isSecret, source, uses }) => [
    `${name} ${isSecret ? "is secret" : "has no value in the checkout"}, and a site cannot insert it here:`,
    ...new Set(uses.map(({ where, message }) => `    ${where}, ${message}`)),
    ...(source === undefined
      ? [
          `  -> find the ${isSecret ? "Secret" : "ConfigMap"} that has it, and ${SAVE_FROM_CLUSTER}${isSecret ? ", encrypted with sops" : ""}`,
          `  -> only if all clusters have the same value, and everyone who has the bundles may read it, add \`--public ${name}=VALUE\``,
        ]
      : [`  -> if everyone who has the bundles may read it, add \`--public ${name}\``]),
    ...(uses.some(({ isMovable }) => isMovable)
      ? [`  -> to keep it secret in a container, add \`--into-secret ${name}\`, which restarts the Pods once`]
      : []),
    ...(uses.every(({ isMovable }) => isMovable)
      ? []
      : ["  -> or change these places in the checkout, for example to read a Secret"]),
  ]);
}

/** Returns the text that goes with the draft of an application. */
export function draftNotes(members: readonly Application[]): string {
  const [problems, notes] = [members.flatMap((each) => each.problems), members.flatMap((each) => each.notes)];
  return [...decisions(problems), ...problemsOf(members), ...listed(notes, false), ""].join("\n");
}

/**
 * Findings with the same advice are listed together. In a fleet, each names only its first places.
 */
function listed(findings: readonly AppError[], isFleet: boolean): string[] {
  return [...Map.groupBy(findings, ({ fix }) => fix)].flatMap(([fix, some]) => [
    ...[...Map.groupBy(some, ({ message }) => message)].flatMap(([message, same]) => {
      const places = [...new Set(same.map(({ where }) => where))];
      const more = isFleet ? places.length - NAMED_PLACES : 0;
      const named = more > 1 ? [...places.slice(0, NAMED_PLACES), `and ${more} more`] : places;
      return places.length === 1
        ? [`${places[0]}: ${message}`]
        : [`In ${places.length} places, ${message}`, ...named.map((place) => `    ${place}`)];
    }),
    `  -> ${fix ?? "correct this in the checkout"}`,
  ]);
}
