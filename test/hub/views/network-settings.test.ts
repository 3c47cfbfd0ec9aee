import { expect, test } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { settingsView } from "../../../hub/views/sites/network-settings.ts";

test.each([
  ["none are signed", undefined, "0.5.0", undefined, undefined],
  ["the agent is old", "b", "0.5.0", undefined, "agent-too-old"],
  ["the site has never connected", "b", null, undefined, "waiting"],
  ["the site reports earlier settings", "b", "0.6.0", { id: "a", state: "in-use" }, "waiting"],
  ["the site uses them", "b", "0.6.0", { id: "b", state: "in-use" }, "in-use"],
  ["they were removed", undefined, "0.6.0", { id: "", state: "in-use" }, undefined],
  ["they were removed, but are needed", undefined, "0.6.0", { id: "", state: "given-up" }, "given-up"],
])("the state of network settings if %s", (_title, networkSettings, agent, settings, state) => {
  const member = { networkSettings, site: { agent, report: { body: { network: { settings } } } } };
  expect(settingsView(member as FleetMember)?.state).toBe(state);
});
