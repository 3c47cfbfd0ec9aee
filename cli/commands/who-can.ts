import { Argument, Command } from "commander";
import { type PeopleList, peopleList } from "../../shared/contract/api/people.ts";
import type { Labels } from "../../shared/contract/documents/schema-types.ts";
import {
  coversBundle,
  coversLabels,
  describeLimits,
  type Grant,
  grantsFor,
  isLimited,
} from "../../shared/grants/grant.ts";
import { wantsData } from "../../shared/output/option.ts";
import { SITE_VERBS, VERBS } from "../../shared/run-verbs.ts";
import type { Permission } from "../../shared/user-roles.ts";
import type { CliContext } from "../context.ts";
import { HubClient } from "../hub-client.ts";
import { type PersonOptions, withPersonOptions } from "./options.ts";
import { findRun } from "./rollout/status.ts";
import { findSite } from "./site/show.ts";

const ALL_VERBS = [
  ...new Set<Permission>([
    ...Object.keys(VERBS),
    ...SITE_VERBS,
    "join",
    "drive",
    "logs",
    "restart",
    "run",
    "suspend",
    "images",
    "mark-known",
  ] as Permission[]),
];

interface Target {
  bundle?: string;
  labels?: Labels;
}

export function whoCanCommand(context: CliContext): Command {
  const command = new Command("who-can")
    .description("list the people who may do something; `join` stands for join files")
    .addArgument(new Argument("<verb>", "what they may do").choices(ALL_VERBS))
    .option("--rollout <name>", "for this rollout")
    .option("--site <site>", "at this site");
  return withPersonOptions(command).action(
    async (verb: Permission, options: PersonOptions & { rollout?: string; site?: string }) => {
      const hub = new HubClient(context, options);
      const list = await hub.get(peopleList, "/api/v1/people");
      const target = {
        ...(options.rollout !== undefined && { bundle: (await findRun(hub, options.rollout)).bundle }),
        ...(options.site !== undefined && { labels: (await findSite(hub, options.site)).labels }),
      };
      const found = whoCan(list, verb, target);
      if (wantsData(options.output)) return context.printData(found);
      if (found.length === 0) return context.print(`${verb}: only the hub's shared token allows it`);
      const rows = found.map(({ who, grants }) => [who, grants.map(describeGrant).join("; ")]);
      context.printTable([["WHO", "ROLES"], ...rows]);
      if (verb === "approve") context.print("Nobody can approve a run that they started, or whose commit they wrote.");
    },
  );
}

/**
 * Returns the people and groups that may use the verb for the target, or at all if there is no
 * target.
 */
export function whoCan({ people, groups }: PeopleList, verb: Permission, { bundle, labels }: Target) {
  const all = [
    ...people.map(({ name, grants }) => ({ who: name, grants })),
    ...groups.map(({ group, ...grant }) => ({ who: `members of ${group}`, grants: [grant] })),
  ];
  return all.flatMap(({ who, grants }) => {
    const matching = grantsFor(grants, verb).filter(
      (grant) =>
        (bundle === undefined || coversBundle(grant, bundle)) && (labels === undefined || coversLabels(grant, labels)),
    );
    return matching.length === 0 ? [] : [{ who, grants: matching }];
  });
}

function describeGrant(grant: Grant): string {
  const roles = grant.roles.join(", ");
  return isLimited(grant) ? `${roles} for ${describeLimits(grant).join(" at ")}` : roles;
}
