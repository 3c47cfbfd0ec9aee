/** This file turns one application into a bundle, and proves that the two have the same objects. */

import type { AppError } from "../../../shared/errors.ts";
import { checkMarksOfOtherTools } from "../../build/checks/other-tools.ts";
import { withDetails } from "../../error-details.ts";
import { type Application, formatPlace } from "../application.ts";
import { phasesOf, withoutWaves } from "../argo/sync-waves.ts";
import { attempt, finding, gap } from "../findings.ts";
import type { OldRepository } from "../old/repository.ts";
import { checkConditions, checkCopies, checkValues } from "./check-values.ts";
import { type Comparison, compare } from "./compare.ts";
import { type Draft, draftOf } from "./draft.ts";
import { asFile, type Installation, type Installed } from "./installed.ts";
import { type Owners, takeObject } from "./owners.ts";
import { misplacedSecrets, movedIntoSecrets } from "./secret-uses.ts";
import { buildDraft, type Rights, rightsFor, type Trial } from "./trial-build.ts";

export interface Conversion extends Trial {
  old: OldRepository;
  /** Lists the variables that `--into-secret` names. */
  intoSecret: readonly string[];
  owners: Owners;
}

export interface Converted {
  application: Application;
  draft: Draft;
  rights: Rights;
  /** This is null if the application has problems. */
  comparison: Comparison | null;
}

export async function convert(
  conversion: Conversion,
  application: Application,
  { objects: all, charts }: Installation,
): Promise<Converted> {
  const { old, owners } = conversion;
  const { variables } = old;
  const { name, problems, notes } = application;
  const installed = all.filter((each) =>
    takeObject(owners, application, { ...each, object: variables.named(variables.resolve(each.object)) }),
  );
  const chosen = variables
    .usedIn(installed.map(({ object }) => object))
    .filter((each) => each.isSecret && conversion.intoSecret.includes(each.name));
  const moved = chosen.length === 0 ? installed : movedIntoSecrets(installed, chosen, name);
  problems.push(...misplacedSecrets(old, moved));
  for (const chart of charts) await checkConditions(old, application, chart);
  const isArgo = application.tool === "Argo CD";
  const { phases, divided } = phasesOf(isArgo ? moved.flatMap((each) => (each.isHelmHook ? [] : [each.object])) : []);
  const objects = moved.map((each) =>
    isArgo && each.chart === undefined ? { ...each, object: withoutWaves(each.object) } : each,
  );
  const expected = objects.map(({ object }) => variables.resolve(object));
  const rights = rightsFor(name, expected);
  const before = installed.map((each) => ({ ...each, object: variables.resolve(each.object) }));
  const prove = async (draft: Draft): Promise<{ draft: Draft; comparison: Comparison | null; errors: AppError[] }> => {
    const errors: AppError[] = [];
    const build = () =>
      buildDraft(conversion, draft, rights.delegation, [...expected, ...charts.flatMap(({ built }) => built)]);
    const built = problems.length > 0 ? null : await attempt({ problems: errors, notes }, build);
    return { draft, comparison: built && compare(before, built), errors };
  };
  let result = await prove(draftOf(old, application, { objects, charts, phases }, application.fixed));
  // If a chart computes with a variable, which a site cannot do, its value goes into the files.
  const plain = [...result.draft.variables.values()].filter(({ value }) => value !== undefined);
  const faultsOf = ({ comparison }: typeof result): number =>
    comparison?.differences.flat().length ?? Number.POSITIVE_INFINITY;
  if (problems.length === 0 && plain.length > 0 && faultsOf(result) > 0) {
    const second = await prove(
      draftOf(old, application, { objects, charts, phases }, [...application.fixed, ...plain]),
    );
    if (result.comparison === null || faultsOf(second) < faultsOf(result)) {
      result = second;
      application.fixed.push(...plain);
    }
  }
  const { draft, comparison, errors } = result;
  problems.push(
    ...errors.map((error) =>
      withDetails(error, { message: `${error.message}, in ${error.where}`, where: formatPlace(application) }),
    ),
  );
  if (problems.length === 0) checkCopies(old, application, draft);
  await checkValues(old, application, draft);
  notes.push(...notesOn(application, draft, divided), ...objects.filter(({ chart }) => !chart).flatMap(notesOnMarks));
  return { application, draft, rights, comparison: problems.length > 0 ? null : comparison };
}

function notesOnMarks(each: Installed): AppError[] {
  return checkMarksOfOtherTools([asFile(each.object)]).warnings.map((warning) => {
    const [, message = warning, fix = ""] = /(`.* has no effect): (.*)/.exec(warning) ?? [];
    return gap("the effect of annotations", each, `the annotation ${message}`, fix);
  });
}

function notesOn(application: Application, draft: Draft, divided: readonly string[]): AppError[] {
  const fixed = new Set(application.fixed.filter(({ value }) => value !== undefined).map(({ name }) => name));
  const note = (message: string, fix: string): AppError => finding(application, message, fix);
  return [
    ...[...fixed].map((name) =>
      note(
        `the files have the value of ${name}, because a site could not insert it everywhere`,
        "if it differs between sites, use overlays",
      ),
    ),
    ...draft.plainSecrets.map((each) =>
      finding(
        each,
        "a Secret has values that were not encrypted, so it is under plainSecrets, and everyone who has the bundle can read them",
        "make each password a secret variable",
      ),
    ),
    ...draft.copies.map((each) =>
      finding(
        each,
        "objects of a chart get another name or namespace, so the bundle has copies that do not follow the chart",
        "update these manifests together with the chart",
      ),
    ),
    ...divided.map((wave) =>
      note(`the workloads of ${wave} start one after the other`, "if one needs another, reorder the phases"),
    ),
  ];
}
