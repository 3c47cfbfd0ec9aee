import { expect, test } from "vitest";
import { buildStatus, type RunningAgent } from "../../../agent/status/build-status.ts";
import { plainFacts } from "../../../agent/status/plain-facts.ts";
import type { BundleState } from "../../../agent/store/store.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";

const RUNNING = { version: "1.1.0", digest: "a".repeat(64) };
const [REVERTED, FINE] = ["pos 1.1.0 was reverted or aborted, but still runs here", "This site is up to date"];
const UNKNOWN = "This site cannot tell whether it is up to date";

test.each([
  ["the hub calls the version reverted", { connected: true, reverted: true, onDrive: "b" }, REVERTED],
  ["the last drive calls it reverted", { connected: false, reverted: undefined, onDrive: "a" }, REVERTED],
  ["that drive names another version", { connected: false, reverted: undefined, onDrive: "b" }, UNKNOWN],
  ["the hub has started it again since", { connected: true, reverted: undefined, onDrive: "a" }, FINE],
] as const)("what a site says about its updates if %s", (_name, { connected, reverted, onDrive }, text) => {
  const store = inMemoryAgentStore();
  store.bundleStates = () => [{ bundle: "pos", state: "committed", running: RUNNING } as BundleState];
  const lastDrive = { writtenAt: "", stopped: [shortenDigest(onDrive.repeat(64))] };
  store.adoptions = () => new Map([["pos", { digest: "", id: "", against: null, lastDrive }]]);
  const assigned: RunningAgent["assigned"] = new Map([["pos", { ...RUNNING, reverted }]]);
  const agent = { hub: { connected }, assigned } as RunningAgent;
  expect(plainFacts(buildStatus({ fleet: "shops", site: "ship" }, store, agent, 0)).updates.text).toBe(text);
});
