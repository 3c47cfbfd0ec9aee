import { expect, test } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { settingsView } from "../../../hub/views/sites/network-settings.ts";

test.each([
  ["none are signed", undefined, undefined, undefined],
  ["the site has never connected", "b", undefined, "waiting"],
  ["the site reports earlier settings", "b", { id: "a", state: "in-use" }, "waiting"],
  ["the site uses them", "b", { id: "b", state: "in-use" }, "in-use"],
  ["they were removed", undefined, { id: "", state: "in-use" }, undefined],
  ["they were removed, but are needed", undefined, { id: "", state: "given-up" }, "given-up"],
])("the state of network settings if %s", (_title, networkSettings, settings, state) => {
  const member = { networkSettings, site: { report: { body: { network: { settings } } } } };
  expect(settingsView(member as FleetMember)?.state).toBe(state);
});
