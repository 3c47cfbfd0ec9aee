/** Holds what the API, the commands and the pages say about each version against the clusters. */
import { expect } from "vitest";
import type { BundleDetails } from "../../../shared/api/bundle.ts";
import type { SiteTable } from "../../../shared/api/pages.ts";
import { waitFor } from "../../support/wait.ts";
import type { Shops } from "./shops.ts";

async function read<T>({ stage }: Shops, path: string): Promise<T> {
  return (await (await fetch(stage.hub.url + path)).json()) as T;
}

/** Each version is listed with exactly the sites whose clusters hold it. */
export async function expectTrueSites(shops: Shops): Promise<void> {
  await waitFor(async () => {
    const { sites } = shops.stage;
    const tills = await Promise.all(sites.map((site) => shops.till("pos", site)));
    const { versions } = await read<BundleDetails>(shops, "/api/v1/bundles/pos");
    for (const { version, sites: listed } of versions) {
      const truth = sites.filter((_, index) => tills[index]?.version === version).map(({ id }) => id);
      const page = await read<SiteTable>(shops, `/api/ui/sites?sort=site&find=pos@${version}`);
      expect([version, listed.first, page.rows.map(({ id }) => id)]).toEqual([version, truth, truth]);
    }
    const stable = versions.filter(({ rollouts = [] }) => rollouts.some(({ state }) => state === "stable"));
    expect(stable.length, "a rollout has at most one stable version").toBeLessThanOrEqual(1);
  });
}

/** The API and `bundle ls` call exactly those versions after `to` reverted that a revert has named. */
export async function expectReverted(shops: Shops, named: readonly string[], to: string | null): Promise<void> {
  const { versions } = await read<BundleDetails>(shops, "/api/v1/bundles/pos");
  const listing = await shops.operator.must("skerry bundle ls pos");
  const newer = versions.slice(0, to === null ? undefined : versions.findIndex(({ version }) => version === to));
  for (const { version, rollouts = [] } of newer) {
    const line = listing.split("\n").find((each) => each.startsWith(`pos@${version} `)) ?? "";
    const isNamed = named.includes(version ?? "");
    const shown = [rollouts.some(({ state }) => state === "reverted"), line.includes("reverted in pos")];
    expect([version, ...shown]).toEqual([version, isNamed, isNamed]);
  }
}
