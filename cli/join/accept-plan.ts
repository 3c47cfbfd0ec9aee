import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import type { JoinStatement } from "../../shared/contract/messages/join.ts";
import type { Candidates } from "./candidates.ts";
import { type JoiningBox, matchBoxes } from "./match-boxes.ts";
import type { ListedSite } from "./site-list.ts";

export interface AcceptedBox {
  row: ListedSite;
  box: JoiningBox;
}

/** Describes a machine's request that the operator must look at. */
export interface Notice {
  /** This is undefined if the site is not known. */
  site: string | undefined;
  message: string;
}

export interface AcceptPlan {
  accepted: readonly AcceptedBox[];
  /** Each alarm means that somebody may be trying to break in. */
  alarms: readonly Notice[];
  waiting: readonly Notice[];
  /** Lists the sites for which no machine has asked, and that have no record or need a new one. */
  missing: readonly string[];
}

export interface AcceptOptions {
  /** Holds the current records, by site. */
  records: ReadonlyMap<string, SiteRecord>;
  /** Limits the plan to these sites. An empty set selects all sites. */
  only: ReadonlySet<string>;
  /** If this is true, machines may get secrets even if they used a shared join file. */
  withSecrets: boolean;
  /** Returns the secret variables that a machine would get. */
  newValues?: (machine: AcceptedBox) => readonly string[];
  /** Returns the columns without which a new site would refuse a bundle. */
  lacks?: (row: ListedSite) => readonly string[];
  /** Returns the secret variables that a new site needs, and for which it would get no value. */
  lacksSecrets?: (row: ListedSite) => readonly { bundle: string; name: string }[];
  /** If this is true, sites that have a record get new keys. */
  replace: boolean;
  /** These report keys belong to machines that were replaced, and may have been stolen. */
  replaced?: ReadonlySet<string>;
}

/** Decides which machines become sites. Nothing that the hub says is trusted. */
export function planAccept(
  { sites, isShared, boxes, rejected }: Candidates,
  { records, only, withSecrets, newValues, lacks, lacksSecrets, replace, replaced = new Set() }: AcceptOptions,
): AcceptPlan {
  const alarms: Notice[] = rejected.map(({ request, reason }) => {
    return { site: undefined, message: `a request of ${request.firstSeen} is refused: ${reason}` };
  });
  const waiting: Notice[] = [];
  const wait = (site: string | undefined, { statement }: JoiningBox, reason: string) =>
    waiting.push({ site, message: `${describeMachine(statement)} waits: ${reason}` });
  const isOther = (site: string, { statement }: JoiningBox) =>
    records.get(site)?.reportKeys.includes(statement.reportKey) === false;

  const isReplaced = ({ statement }: JoiningBox) => replaced.has(statement.reportKey);
  for (const box of boxes.filter(isReplaced)) {
    wait(box.statement.site, box, "it was replaced before; to use it again, install it with new keys");
  }
  const { matched, contested, unmatched, missing } = matchBoxes(
    sites,
    boxes.filter((box) => !isReplaced(box)),
  );
  const accepted: AcceptedBox[] = [];
  const consider = (row: ListedSite, box: JoiningBox) => {
    const { site } = row;
    const secrets = [...row.groups, ...(newValues?.({ row, box }) ?? [])];
    const lacking = records.has(site) ? [] : (lacks?.(row) ?? []);
    const unset = records.has(site) ? [] : (lacksSecrets?.(row) ?? []);
    if (isOther(site, box) && !replace) {
      wait(site, box, `${site} has a record with other keys; if its machine was replaced, run \`skerry site replace\``);
    } else if (lacking.length > 0) {
      const reason = `${site} would refuse a bundle, because its row has no ${lacking.join(", ")}`;
      wait(site, box, `${reason}; add such a column to the list in joins/`);
    } else if (unset.length > 0) {
      const commands = unset.map(({ bundle, name }) => `\`skerry secret set ${bundle} ${name} --site ${site}\``);
      wait(
        site,
        box,
        `${site} would refuse a bundle, because it has no value for a secret; run ${commands.join(" and ")}`,
      );
    } else if (secrets.length > 0 && isShared && !withSecrets) {
      const reason = `${site} would get the secrets of ${secrets.join(" and ")}, and its join file is not for it alone`;
      wait(site, box, `${reason}; if you trust all who had the file, add --with-secrets`);
    } else accepted.push({ row, box });
  };
  for (const { row, box } of matched) consider(row, box);
  for (const { row, boxes: applicants, reason } of contested) {
    const { site } = row;
    const known = replace || !records.has(site) ? undefined : applicants.find((box) => !isOther(site, box));
    if (known !== undefined) {
      for (const box of new Set([known, ...applicants])) consider(row, box);
      continue;
    }
    const machines = applicants.map(({ statement }) => describeMachine(statement)).join(", ");
    const fix = "create a new join file for the right one";
    alarms.push({ site, message: `${reason}, so none is accepted: ${machines}; ${fix}` });
  }
  for (const { box, reason } of unmatched) wait(box.statement.site, box, reason);

  const isWanted = ({ site }: { site: string | undefined }) =>
    only.size === 0 || (site !== undefined && only.has(site));
  return {
    accepted: accepted.filter(({ row }) => isWanted(row)),
    alarms: alarms.filter(isWanted),
    waiting: waiting.filter(isWanted),
    missing: missing.filter((row) => isWanted(row) && (replace || !records.has(row.site))).map(({ site }) => site),
  };
}

/** Merges the plans of several batches. A site that is accepted in two of them raises an alarm. */
export function mergePlans(plans: readonly AcceptPlan[]): AcceptPlan {
  const accepted = plans.flatMap((plan) => plan.accepted);
  const bySite = Map.groupBy(accepted, ({ row }) => row.site);
  const isUnique = (site: string) => bySite.get(site)?.length === 1;
  const contested = [...bySite.keys()].filter((site) => !isUnique(site));
  const alarms = contested.map((site) => ({
    site,
    message: `machines of several batches ask to be ${site}, so none is accepted; name one with --batch`,
  }));
  return {
    accepted: accepted.filter(({ row }) => isUnique(row.site)),
    alarms: [...plans.flatMap((plan) => plan.alarms), ...alarms],
    waiting: plans.flatMap((plan) => plan.waiting),
    missing: [...new Set(plans.flatMap((plan) => plan.missing))].filter((site) => !bySite.has(site)),
  };
}

/**
 * Returns 1 after an alarm. Returns 3, which also means "not yet" in `rollout status`, if nothing
 * is accepted while a machine or a site waits. `isRerun` says that an earlier call has accepted
 * some of the sites. That call ended with 0 although other sites were missing, and so does this
 * one.
 */
export function exitCodeOf({ accepted, alarms, waiting, missing }: AcceptPlan, isRerun: boolean): number {
  if (alarms.length > 0) return 1;
  return accepted.length === 0 && (waiting.length > 0 || (missing.length > 0 && !isRerun)) ? 3 : 0;
}

export function describeMachine({ hostname, serial }: Pick<JoinStatement, "hostname" | "serial">): string {
  return serial === undefined ? hostname : `${hostname} (serial number ${serial})`;
}
