/** This file says what an import has proved, what it has left out, and what to do next. */
import type { AppError } from "../../shared/errors.ts";
import { MAX_BUNDLES } from "../../shared/source/source.ts";
import type { Application } from "./application.ts";
import type { Converted } from "./convert/convert.ts";
import { verdictOf } from "./convert/verdict.ts";
import { NeedsDecision } from "./findings.ts";
import { DRAFTS_FOLDER, SECRETS_FILE } from "./write-files.ts";

/** About this many passwords fit into a site record. */
const MAX_SECRET_VALUES = 95;

export function report(
  applications: readonly Application[],
  converted: readonly Converted[],
  general: readonly AppError[],
): string[] {
  const done = converted
    .filter(({ application }) => application.problems.length === 0)
    .toSorted((a, b) => (a.draft.name < b.draft.name ? -1 : 1));
  const failed = applications.filter(({ problems }) => problems.length > 0);
  const notes = [...general, ...done.flatMap(({ application }) => application.notes)];
  const hasDrafts = converted.some(({ application, draft }) => application.problems.length > 0 && draft.files.size > 0);
  return [
    ...section(
      "Imported:",
      done.flatMap(({ application, comparison }) => (comparison === null ? [] : verdictOf(application, comparison))),
    ),
    ...section("Left out or changed:", listed(notes)),
    ...section("Values that need your decision:", decisions(failed.flatMap(({ problems }) => problems))),
    ...section("Not imported:", failed.flatMap(problemsOf)),
    `Imported ${done.length} of ${count(applications.length, "application")}. Nothing was signed, committed or pushed.`,
    ...(failed.length === 0
      ? []
      : ["For the others, add the options or change the old checkout as shown above, and import again."]),
    ...(hasDrafts ? [`To finish one by hand instead, start from its draft in ${DRAFTS_FOLDER}.`] : []),
    ...nextSteps(done),
  ];
}

function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`), ""];
}

function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}

function problemsOf({ name, problems }: Application): string[] {
  const names = new Set(problems.filter((each) => each instanceof NeedsDecision).map(({ variable }) => variable.name));
  const others = listed(problems.filter((each) => !(each instanceof NeedsDecision)));
  const title = names.size === 0 ? `${name}:` : `${name}: it needs your decision about ${[...names].join(", ")}.`;
  return [title, ...others.map((line) => `  ${line}`)];
}

/** Lists each variable once, with its places and the user's choices. */
function decisions(problems: readonly AppError[]): string[] {
  const all = problems.filter((each) => each instanceof NeedsDecision);
  return [...Map.groupBy(all, ({ variable }) => variable)].flatMap(([{ name, isSecret, source }, uses]) => [
    `${name} ${isSecret ? "is secret" : "has no value in the checkout"}, and a site cannot insert it here:`,
    ...new Set(uses.map(({ where, message }) => `    ${where}, ${message}`)),
    `  -> if everyone who has the bundles may read it, add \`--public ${name}${source === undefined ? "=VALUE" : ""}\``,
    ...(uses.some(({ isMovable }) => isMovable)
      ? [`  -> to keep it secret in a container, add \`--into-secret ${name}\`, which restarts the Pods once`]
      : []),
    ...(uses.every(({ isMovable }) => isMovable)
      ? []
      : ["  -> or change these places in the checkout, for example to read a Secret"]),
  ]);
}

/** Returns the text that goes with the draft of an application. */
export function draftNotes(application: Application): string {
  return [...decisions(application.problems), ...problemsOf(application), ...listed(application.notes), ""].join("\n");
}

/** Findings with the same advice are listed together, each with all of its places. */
function listed(findings: readonly AppError[]): string[] {
  return [...Map.groupBy(findings, ({ fix }) => fix)].flatMap(([fix, some]) => [
    ...[...Map.groupBy(some, ({ message }) => message)].flatMap(([message, same]) => {
      const places = [...new Set(same.map(({ where }) => where))];
      return places.length === 1
        ? [`${places[0]}: ${message}`]
        : [`In ${places.length} places, ${message}`, ...places.map((place) => `    ${place}`)];
    }),
    `  -> ${fix ?? "correct this in the checkout"}`,
  ]);
}

export function limitWarnings(bundles: number, secretValues: number): string[] {
  const ofBundles = `These are ${bundles} bundles, and a site reads at most ${MAX_BUNDLES}. Merge some of them, or give them to different sites with \`bundle add --selector\`.`;
  const ofValues = `These bundles have ${secretValues} secret values, and a site has room for about ${MAX_SECRET_VALUES}. If \`secret set\` refuses them, keep some Secrets as files that SOPS encrypted, as docs/bundles/secrets.md shows.`;
  return [...(bundles > MAX_BUNDLES ? [ofBundles] : []), ...(secretValues > MAX_SECRET_VALUES ? [ofValues] : [])];
}

function nextSteps(done: readonly Converted[]): string[] {
  if (done.length === 0) return [];
  const names = done.map(({ draft }) => draft.name).join(" ");
  const secrets = done.flatMap(({ draft }) =>
    [...draft.variables.values()].filter(({ source }) => source !== undefined),
  );
  const delegate = done.some(({ rights }) => rights.needsDelegate) ? " --delegate" : "";
  const secondKey = done.some(({ rights }) => rights.delegation.threshold > 1) ? " --second-key FILE" : "";
  return [
    ...limitWarnings(done.length, secrets.length),
    "",
    `Next, stop ${done[0]?.application.tool} for these applications, as docs/start/migrate.md shows. Then start their dry run:`,
    `  skerry bundle add ${names}`,
    ...(secrets.length > 0 ? [`  skerry secret set --from-sops ${SECRETS_FILE}`] : []),
    `  skerry release ${names}${delegate}${secondKey}`,
  ];
}
