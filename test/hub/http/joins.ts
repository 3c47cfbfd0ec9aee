import { SiteJoins, type SiteJoinsOptions } from "../../../hub/engine/site-joins.ts";
import { FakeClock } from "../../support/clock.ts";
import { signedRoot, trustedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { NOW } from "../views/sample.ts";

const ROOT = { root: trustedRoot(), document: signedRoot() };

/** Without batches and site records, and with a store that keeps nothing. */
export function siteJoins(more: Partial<SiteJoinsOptions> = {}): SiteJoins {
  return new SiteJoins({
    fleet: "shops",
    stored: { joinBatches: [], joinRequests: [] },
    state: { rootsForSites: [ROOT], recordOfKey: () => undefined },
    writer: { commit: async () => {} },
    clock: new FakeClock(NOW),
    log: quiet,
    ...more,
  });
}
