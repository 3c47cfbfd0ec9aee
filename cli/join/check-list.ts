import { closestMatch, editDistance } from "../../shared/closest-match.ts";
import { delegationFor, type RootDocument } from "../../shared/contract/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { listFirst } from "../../shared/list-first.ts";
import { combineErrors } from "../build/error-list.ts";
import type { ListedSite } from "./site-list.ts";

/**
 * This file finds mistakes in a list of sites that would otherwise show only after the machines are
 * in the shops.
 */

type Row = Pick<ListedSite, "site" | "bundles" | "serial" | "hostname">;

/**
 * Throws `undelegated` for a bundle name that the root lacks, if it differs by one letter from a
 * name that the root has.
 */
export function refuseMisspelledBundles(sites: readonly Row[], root: RootDocument, where: string): void {
  const delegated = root.bundles.map(({ pattern }) => pattern.replace(/\*$/, "")).filter((name) => name.length > 2);
  const errors = bundleNames(sites).flatMap(([name, site]) => {
    const meant = delegated.find((other) => editDistance(name, other) === 1);
    if (meant === undefined || delegationFor(root, name) !== undefined) return [];
    const fix = `did you mean ${meant}? Else add a delegation for it first`;
    return [
      new AppError("undelegated", `${site} has the bundle ${name}, which the root does not name`, { where, fix }),
    ];
  });
  if (errors.length > 0) throw combineErrors(errors);
}

/**
 * `published` has the names of the published bundles. `isShared` says that all machines get the
 * same join file.
 */
export function listWarnings(sites: readonly Row[], published: readonly string[], isShared: boolean): string[] {
  const misspelled = bundleNames(sites).flatMap(([name, site]) => {
    const meant = published.includes(name) ? undefined : closestMatch(name, published);
    return meant === undefined
      ? []
      : [`${site} has the bundle ${name}, which is not published; did you mean ${meant}?`];
  });
  const unmatched = sites.filter(({ serial, hostname }) => isShared && !serial && !hostname);
  if (unmatched.length === 0) return misspelled;
  const names = listFirst(
    unmatched.map(({ site }) => site),
    1,
  );
  return [
    ...misspelled,
    `no machine can be accepted as ${names}: add a serial or a hostname to the list in joins/, or create another batch with --each`,
  ];
}

/** Returns each bundle name that is not a pattern, with one of its sites. */
function bundleNames(sites: readonly Row[]): [name: string, site: string][] {
  const named = sites.toReversed().flatMap(({ site, bundles }) => bundles.map((name) => [name, site] as const));
  return [...new Map(named)].filter(([name]) => !name.endsWith("*"));
}
