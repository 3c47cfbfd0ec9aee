/** This file lists the commands that lead from an import to its dry run. */
import { shellLine } from "../../../shared/shell-line.ts";
import { MAX_BUNDLES } from "../../../shared/source/source.ts";
import type { Converted } from "./convert/convert.ts";
import { SECRETS_FILE, SITES_FILE } from "./write-files.ts";

/** About this many passwords fit into a site record. */
const MAX_SECRET_VALUES = 95;

/** Says how the clusters of a fleet become sites with the new bundles. */
export interface Joining {
  /** This is null if all clusters are sites already. */
  batch: string | null;
  /**
   * This is true if some clusters are sites, or if agents get their rights only from the installer.
   */
  addsBundles: boolean;
  /** Says why `join create` would refuse the list of sites. */
  listWarnings: string[];
}

export function limitWarnings(bundles: number, secretValues: number): string[] {
  const ofBundles = `These are ${bundles} bundles, and a site reads at most ${MAX_BUNDLES}. Merge some of them, or give them to different sites with \`bundle add --selector\`.`;
  const ofValues = `These bundles have ${secretValues} secret values, and a site has room for about ${MAX_SECRET_VALUES}. If \`secret set\` refuses them, keep some Secrets as files that SOPS encrypted, as docs/bundles/secrets.md shows.`;
  return [...(bundles > MAX_BUNDLES ? [ofBundles] : []), ...(secretValues > MAX_SECRET_VALUES ? [ofValues] : [])];
}

/** `joining` is null after the import of a single cluster. */
export function nextSteps(done: readonly Converted[], joining: Joining | null): string[] {
  if (done.length === 0) return [];
  const { batch = null, addsBundles = true } = joining ?? {};
  const names = done.map(({ draft }) => draft.name);
  const bySite = [
    ...Map.groupBy(
      done.flatMap(({ draft }) => [...draft.sites]),
      ([cluster]) => cluster,
    ).values(),
  ];
  const secrets = Math.max(
    ...bySite.map(
      (own) => own.flatMap(([, site]) => [...site.variables.values()]).filter(({ source }) => source).length,
    ),
  );
  // Without `bundle add`, only `--delegate` allows the namespaces of Kubernetes.
  const delegates = done.some(
    ({ rights }) =>
      rights.needsDelegate || (!addsBundles && rights.delegation.namespaces.some((each) => each.startsWith("kube-"))),
  );
  const secondKey = done.some(({ rights }) => rights.delegation.threshold > 1) ? ["--second-key", "FILE"] : [];
  const command = (...words: string[]): string => `  ${shellLine("skerry", ...words)}`;
  const add = addsBundles
    ? [command("bundle", "add", ...names, ...(joining === null ? [] : ["--from", SITES_FILE]))]
    : [];
  const stop = `stop ${done[0]?.applications[0]?.tool} for these applications, as docs/start/migrate.md shows. Then start their takeover:`;
  return [
    ...limitWarnings(Math.max(...bySite.map((own) => own.length)), secrets),
    "",
    ...(batch === null
      ? [`Next, ${stop}`, ...add]
      : [
          "Next, create the join files, install the agent in each cluster with its file, and accept the sites:",
          ...add,
          command("join", "create", batch, "--from", SITES_FILE, "--each"),
          command("site", "accept", "--batch", batch, "--push"),
          `When all sites are accepted, ${stop}`,
        ]),
    ...(secrets > 0 ? [command("secret", "set", "--from-sops", SECRETS_FILE)] : []),
    command("release", ...names, ...(delegates ? ["--delegate"] : []), ...secondKey),
  ];
}
