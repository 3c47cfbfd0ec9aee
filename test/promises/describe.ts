import { type Facts, type Held, name } from "./oracle/facts.ts";

/**
 * As in `v2 > v3+1 (crashed) > v2@2`: a version with values, and one with the second site record.
 */
export function describeHistory(history: readonly Held[]): string {
  const steps = history.map((held) => {
    const state = held.hasFailed ? " (crashed)" : held.healthyAt === null ? " (not healthy)" : "";
    return `${name(held)}${held.record === 1 ? "" : `@${held.record}`}${state}`;
  });
  return steps.join(" > ") || "nothing";
}

/** A line for each bundle and site. */
export function describeClusters({ clusters }: Facts): string[] {
  return [...clusters].flatMap(([bundle, sites]) =>
    [...sites].map(([site, history]) => `${site.padEnd(8)} ${bundle} ${describeHistory(history)}`),
  );
}

/** The clusters, and what the commands print. */
export function describe(facts: Facts): string {
  const { rollouts, fleet, sites } = facts.shown;
  const texts = [describeClusters(facts).join("\n"), ...Object.values(rollouts), fleet, sites];
  return texts.join("\n--\n").replaceAll(/\n+/g, "\n").replaceAll(/^/gm, "    | ");
}
