import type { SettingsView } from "../../../shared/contract/api/network.ts";
import type { FleetMember } from "../../fleet/site.ts";

/** Returns undefined if the site has no signed network settings, and uses none. */
export function settingsView({ networkSettings: id = "", site, retired }: FleetMember): SettingsView | undefined {
  const reported = site.report?.body.network?.settings;
  if (retired === true || (id === "" && reported?.state !== "given-up")) return undefined;
  if (reported?.id === id) return { state: reported.state, text: reported.text };
  return { state: "waiting", text: "the site has not reported a result yet" };
}
