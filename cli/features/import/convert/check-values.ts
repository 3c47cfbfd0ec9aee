/** The comparison has only stand-ins for secret values. This file checks what it cannot see. */
import { AppError } from "../../../../shared/errors.ts";
import { withDetails } from "../../../error-details.ts";
import { problemOf } from "../../secrets/read-input.ts";
import { requireUnchangedBySops } from "../../sops/decrypt.ts";
import { type Application, formatPlace, type Variable } from "../application.ts";
import { attempt, finding, gap, NeedsDecision } from "../findings.ts";
import type { OldRepository } from "../old/repository.ts";
import { STAND_IN_IN_BASE64 } from "../old/variables.ts";
import type { Draft } from "./draft.ts";
import type { BundleChart } from "./installed.ts";

/** Finds now the values that `secret set` or a site would refuse later. */
export async function checkValues(
  { variables }: OldRepository,
  { name: bundle, cluster, problems, notes }: Application,
  used: ReadonlyMap<string, Variable>,
): Promise<void> {
  for (const [name, variable] of used) {
    if (variable.isSecret)
      await attempt({ problems, notes }, () => requireUnchangedBySops(variable.ciphertext, formatPlace(variable)));
    const value = await variables.plaintextOf(variable);
    if (value === undefined) {
      const message = `only the clusters have the value of ${name}, and sites refuse the bundle without it`;
      const forSites = cluster === "" ? "`" : " --site SITE` for each site";
      const command = `run \`skerry secret set ${bundle} ${name}${forSites}`;
      const inList = `fill in the column value:${bundle}/${name} in the list of sites`;
      const fix = cluster === "" ? "set it under `values` in the site records" : inList;
      notes.push(gap(`the value of ${name}`, variable, message, variable.isSecret ? command : fix));
    } else if (!(value instanceof AppError)) {
      const why = variable.isSecret ? problemOf(value) : null;
      const fix = "keep this Secret as a file that SOPS encrypts, as docs/bundles/secrets.md shows";
      if (why !== null) problems.push(finding(variable, `${name} cannot be a secret variable, because ${why}`, fix));
    } else if (value.code === "key" || value.code === "config") {
      const message = "sops cannot decrypt a file here, so the import could not check that its values arrive unchanged";
      notes.push(gap("encrypted values", { file: variable.file, line: 1 }, message, String(value.fix)));
    } else problems.push(withDetails(value, { where: formatPlace(variable) }));
  }
}

/**
 * A chart would take another branch for a stand-in than for `false`, or for a word that it knows.
 */
export async function checkConditions(
  { variables }: OldRepository,
  { problems, notes }: Application,
  { release, templates, built }: BundleChart,
): Promise<void> {
  const unknown = variables.usedIn([release.values, release.parameters]).filter(({ value }) => value === undefined);
  if (unknown.length === 0) return;
  const conditions = [...templates.values()].flatMap((text) => text.match(/\b(?:eq|ne|has|contains) [^}\n]*/g) ?? []);
  const shown = variables.usedIn(built);
  for (const variable of unknown) {
    const value = await variables.plaintextOf(variable);
    if (
      typeof value === "string" &&
      (/^(?:true|false|0)$/.test(value) || conditions.some((each) => each.includes(`"${value}"`)))
    ) {
      problems.push(new NeedsDecision(variable, release, "in values that can decide what the chart renders"));
    } else if (!shown.includes(variable)) {
      const message = `no object shows ${variable.name}, so the chart ignores it, encodes it or only decides by it`;
      notes.push(
        gap(
          `what the chart does with ${variable.name}`,
          release,
          message,
          "if the chart decides by it, add --public for it",
        ),
      );
    }
  }
}

/** A patch or a copy of a chart's object would keep a stand-in that the chart has transformed. */
export function checkCopies({ variables }: OldRepository, application: Application, { copies, files }: Draft): void {
  const made = [...files.values()].filter((content) => typeof content === "string");
  const patches = [...files].filter(([file]) => /^(?:patches|overlays)\b/.test(file));
  const fromCharts = JSON.stringify([copies.map(({ object }) => object), patches]);
  if (variables.usedIn(made).length === 0 && !fromCharts.includes(STAND_IN_IN_BASE64)) return;
  const message = "a chart transforms a secret value in an object that a patch then renames or changes";
  throw finding(application, message, "make this change in the chart's values instead");
}
