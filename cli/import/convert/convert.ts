/** This file turns one application into a bundle, and proves that the two have the same objects. */

import { equalJson } from "../../../shared/documents/canonical-json.ts";
import { AppError } from "../../../shared/errors.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { podTemplatesOf } from "../../../shared/render/pod-template.ts";
import { withDetails } from "../../error-details.ts";
import { problemOf } from "../../secrets/read-input.ts";
import { type Application, formatPlace } from "../application.ts";
import { phasesOf, withoutWaves } from "../argo/sync-waves.ts";
import { attempt, finding } from "../findings.ts";
import type { RenderedRelease } from "../old/charts.ts";
import type { OldRepository } from "../old/repository.ts";
import { type Comparison, compare } from "./compare.ts";
import { type Draft, draftOf } from "./draft.ts";
import { type Installed, installedBy, nameOf } from "./installed.ts";
import type { Scopes } from "./scope.ts";
import { misplacedSecrets, movedIntoSecrets } from "./secret-uses.ts";
import { buildDraft, type Rights, rightsFor, type Trial } from "./trial-build.ts";

export interface Conversion extends Trial {
  old: OldRepository;
  scopes: Scopes;
  /** Lists the variables that `--into-secret` names. */
  intoSecret: readonly string[];
  /** Maps each object to the first application that has it, because sites refuse a second one. */
  owners: Map<string, { name: string; object: KubeObject }>;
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
  rendered: readonly RenderedRelease[],
): Promise<Converted> {
  const { old, owners } = conversion;
  const { variables } = old;
  const { name, problems, notes } = application;
  const { objects: all, charts } = await installedBy(old, application, rendered, conversion.scopes);
  const installed = all.filter((each) => takeObject(owners, application, each));
  const chosen = variables
    .usedIn(installed.map(({ object }) => object))
    .filter((each) => each.isSecret && conversion.intoSecret.includes(each.name));
  const moved = chosen.length === 0 ? installed : movedIntoSecrets(installed, chosen, name);
  problems.push(...misplacedSecrets(old, moved));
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
  // A chart may compute with a variable, which a site cannot do. Its value then goes into the
  // files.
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
  await checkValues(old, application, draft);
  notes.push(...notesOn(application, draft, divided));
  return { application, draft, rights, comparison: problems.length > 0 ? null : comparison };
}

/** Applications may share a Namespace, a CRD or equal settings, which then stay with the first. */
function takeObject(owners: Conversion["owners"], { name, problems, notes }: Application, each: Installed): boolean {
  const { object } = each;
  const owner = owners.get(nameOf(object)) ?? { name, object };
  owners.set(nameOf(object), owner);
  if (owner.name === name) return true;
  const isEqual = podTemplatesOf(object).length === 0 && equalJson(object, owner.object, ["metadata"]);
  if (isEqual || /^(?:Namespace|CustomResourceDefinition)$/.test(object.kind)) {
    const message = `each ${object.kind} that ${owner.name} also has is left out, because an object can be in only one bundle`;
    notes.push(finding(each, message, `give the sites of ${name} the bundle ${owner.name}, too`));
  } else {
    const message = `${owner.name} also has ${nameOf(object)}, and an object can be in only one bundle`;
    problems.push(finding(each, message, "remove it from one of them, or name only the applications of one cluster"));
  }
  return false;
}

/** Finds now the values that `secret set` would refuse later. */
async function checkValues(
  { variables }: OldRepository,
  { name: bundle, problems, notes }: Application,
  draft: Draft,
): Promise<void> {
  for (const [name, variable] of draft.variables) {
    const value = await variables.plaintextOf(variable);
    if (value === undefined) {
      const fix = variable.isSecret
        ? `run \`skerry secret set ${bundle} ${name}\``
        : "set it under `values` in the site records";
      notes.push(
        finding(variable, `only the clusters have the value of ${name}, and sites refuse the bundle without it`, fix),
      );
    } else if (!(value instanceof AppError)) {
      const problem = variable.isSecret ? problemOf(value) : null;
      if (problem !== null)
        problems.push(
          finding(
            variable,
            `${name} cannot be a secret variable, because ${problem}`,
            "keep this Secret as a file that SOPS encrypts, as docs/bundles/secrets.md shows",
          ),
        );
    } else if (value.code === "key" || value.code === "config") {
      const message = "sops cannot decrypt a file here, so the import could not check that its values arrive unchanged";
      notes.push(finding({ file: variable.file, line: 1 }, message, String(value.fix)));
    } else problems.push(withDetails(value, { where: formatPlace(variable) }));
  }
}

function notesOn(
  application: Application,
  draft: Draft,

  divided: readonly string[],
): AppError[] {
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
