import type { SiteChange } from "../contract/api/verb.ts";
import { listFirst } from "../list-first.ts";

const NAMED_SITES = 5;

/** Returns one text for each kind of change, such as `pos from 1.1.0 to 1.2.0 at s-1, s-2`. */
export function changeTexts(changes: readonly SiteChange[]): string[] {
  return [...Map.groupBy(changes, describeChange)].map(([change, same]) => {
    const sites = same.map(({ site }) => site);
    return `${change} at ${listFirst(sites, NAMED_SITES)}`;
  });
}

/** Says which changes wait after an upgrade of the hub, and how a person allows them. */
export function upgradeWaitLines(waits: readonly SiteChange[]): string[] {
  return [...Map.groupBy(waits, ({ rollout }) => rollout)].flatMap(([rollout, own]) =>
    changeTexts(own).map(
      (change) =>
        `after the upgrade of the hub, the change of ${change} waits for \`skerry rollout resume ${rollout} --reason TEXT\``,
    ),
  );
}

function describeChange({ bundle, from, to }: SiteChange): string {
  return from === to ? `${bundle} ${to} to other values` : `${bundle} from ${from ?? "no version"} to ${to}`;
}
