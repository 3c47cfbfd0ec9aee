import { NETWORK_MIN_AGENT } from "../../shared/documents/network-settings.ts";
import { isAtLeast } from "../../shared/semver.ts";
import type { SettingsView } from "../common/contract/network.ts";
import type { FleetMember } from "../fleet/site.ts";

/** Returns undefined if the site has no signed network settings, and uses none. */
export function settingsView({ networkSettings: id = "", site, retired }: FleetMember): SettingsView | undefined {
  const reported = site.report?.body.network?.settings;
  if (retired === true || (id === "" && reported?.state !== "given-up")) return undefined;
  if (site.agent !== null && !isAtLeast(site.agent, NETWORK_MIN_AGENT))
    return { state: "agent-too-old", text: `they need agent ${NETWORK_MIN_AGENT}, and the site has ${site.agent}` };
  if (reported?.id === id) return { state: reported.state, text: reported.text };
  return { state: "waiting", text: "the site has not reported a result yet" };
}
