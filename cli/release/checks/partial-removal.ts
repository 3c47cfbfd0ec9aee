/**
 * `bundle remove --selector` releases a removal from a folder and a rollout file of its own, so
 * that the application's files stay as they are. This file writes both.
 */

import { join } from "node:path";
import { parse, stringify } from "yaml";
import { formatSelector } from "../../../shared/contract/documents/format-selector.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { parseSelector } from "../../../shared/contract/documents/parse-selector.ts";
import { type LabelSelector, matchesAnyPattern } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { readBundleSource } from "../../build/bundle-source.ts";
import type { Checkout } from "../../checkout/checkout.ts";
import { type Draft, withFile } from "../../checkout/draft.ts";
import { type RolloutOfBundle, rolloutsOf } from "../../checkout/rollout-files.ts";
import { removalAcceptance } from "../../checks/removal.ts";
import { allVersions, readSignedHistory, type SignedHistory } from "../../git/bundle-history.ts";
import { readCommittedText } from "../../git/repository.ts";
import { nextVersion } from "../../plan/versions/version-numbers.ts";
import type { RootChain } from "../../sign/root-chain.ts";
import { readTextOrEmpty } from "../../sign/signed-files.ts";
import { readSiteRecords } from "../../sign/write-site-records.ts";

export interface PartialRemoval {
  /** This is the removal's own folder. */
  draft: Draft;
  rollout: RolloutOfBundle;
  /** This is a version that the sites run, with which the removal is compared. */
  replaces: string | undefined;
  /** Says from which sites the bundle is removed. */
  summary: string;
}

/** `application` is the bundle's folder. Throws `not-found` if there is nothing to remove. */
export async function openPartialRemoval(
  checkout: Checkout,
  roots: RootChain,
  application: Draft,
  selector: string,
): Promise<PartialRemoval> {
  const { repository } = checkout;
  const ownFile = `${application.path}/bundle.yaml`;
  const text = (await readCommittedText(application, ownFile)) ?? "";
  const { name: bundle } = readBundleSource(text, ownFile);
  const sites = readableSelector(selector);
  const records = (await readSiteRecords(repository.folder)).filter(
    ({ retired, bundles, labels }) => !retired && matchesAnyPattern(bundles, bundle) && matchesLabels(sites, labels),
  );
  if (records.length === 0)
    throw new AppError("not-found", `no site with the labels ${selector} may run ${bundle}`, { where: "sites/" });
  const { signed, all } = await readSignedHistory(repository, bundle, roots.chain);
  const oldest = allVersions(signed).at(-1);
  if (oldest === undefined) throw new AppError("not-found", `no version of ${bundle} is published, so no site has it`);

  const name = removalName(bundle, sites);
  const [path, file] = [`bundles/${name}`, `rollouts/${name}.yaml`];
  const rollouts = await rolloutsOf(checkout, bundle);
  const others = rollouts.filter((each) => each.name !== name);
  const serving = others.find((each) => records.some(({ labels }) => matchesLabels(each.sites, labels)));
  const taken = [...allVersions(all), ...signed.reserved].map(({ version }) => version);
  const before = await readTextOrEmpty(join(repository.folder, path, "bundle.yaml"));
  const named = before === "" ? undefined : readBundleSource(before, `${path}/bundle.yaml`).version;
  const version = named !== undefined && isUpToDate(named, signed) ? named : nextVersion(taken, taken);
  const { prune, hold, epoch } = parse(text) as Record<string, unknown>;
  // With the usual floor, a site that leaves the selection could not go back to an older stable
  // version.
  const source = { kind: "BundleSource/v1", name: bundle, version, remove: true, floor: oldest.version };
  const content = {
    ...source,
    scope: [{ sites }],
    prune,
    hold,
    epoch,
    rollouts: [name],
    accept: [removalAcceptance(path, [])],
  };
  const windows = serving?.text ? (parse(serving.text) as Record<string, unknown>)["windows"] : undefined;
  const firstText = toYaml({ kind: "Rollout/v1", bundle, version, sites, ...FIRST_SETTINGS, windows });
  return {
    draft: await withFile({ ...application, paths: [path], path }, `${path}/bundle.yaml`, toYaml(content)),
    rollout: rollouts.find((each) => each.name === name) ?? {
      name,
      file,
      text: null,
      firstText,
      deployed: null,
      sites,
    },
    replaces: serving?.deployed ?? undefined,
    summary: `remove ${bundle} from ${listFirst(records.map(({ id }) => id).toSorted(), 10)}`,
  };
}

const FIRST_SETTINGS = { exclusive: true, waves: "auto" };

/** Sites refuse a removal that is older than the version that they run. */
function isUpToDate(version: string, { versions, archived }: SignedHistory): boolean {
  const index = versions.findIndex(({ manifest }) => manifest.version === version);
  if (archived.some((each) => each.version === version)) return false;
  return versions.slice(0, index + 1).every(({ manifest }) => manifest.remove === true);
}

/** A selector that only compares labels with single values is written as a map of them. */
function readableSelector(text: string): LabelSelector {
  const selector = parseSelector(text);
  const terms = formatSelector(selector).split(",");
  if (terms[0] === "")
    throw new AppError("usage", "--selector is empty", { fix: "leave it out to remove the bundle everywhere" });
  const pairs = terms.map((term) => /^([^\s!=]+)=(.*)$/.exec(term)?.slice(1) ?? []);
  const labels = Object.fromEntries(pairs) as Record<string, string>;
  return pairs.every(({ length }) => length === 2) && Object.keys(labels).length === pairs.length ? labels : selector;
}

/** The ids of runs add a number to the name, and must still be DNS labels. */
const MAX_NAME_LENGTH = 50;

/** The same selector always gives the same name, so that the command can be run again. */
function removalName(bundle: string, sites: LabelSelector): string {
  const selector = formatSelector(sites);
  const name = `${bundle}-remove-${selector.replaceAll(/[=,]/g, "-")}`;
  if (name.length <= MAX_NAME_LENGTH && /^[a-z\d-]*[a-z\d]$/.test(name)) return name;
  return `${bundle.slice(0, 30)}-remove-${sha256Hex(`${bundle} ${selector}`).slice(0, 8)}`;
}

function toYaml(content: object): string {
  const comment =
    "# `skerry bundle remove --selector` wrote this file. Keep it while these sites must not run the bundle.";
  return `${comment}\n${stringify(content, { compat: "yaml-1.1", lineWidth: 0 })}`;
}
