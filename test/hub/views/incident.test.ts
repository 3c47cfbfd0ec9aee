import { afterEach, beforeEach, expect, test } from "vitest";
import { fleetView, rolloutList } from "../../../hub/views/fleet/fleet-view.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { fleetHealth, STATE_LABELS, shownState } from "../../../shared/findings/site-state.ts";
import { groupOfSite } from "../../../shared/findings/state-groups.ts";
import { auditChanges } from "../../../shared/texts/audit-text.ts";
import { phaseLabel } from "../../../shared/texts/labels.ts";
import { describeHealth } from "../../../shared/texts/site-health.ts";
import { revertEffect } from "../../../shared/texts/verb-effect.ts";
import { HubLab, hubWithSites, rollout } from "../engine/hub-lab.ts";
import { attentionOf } from "./shown.ts";

/** What people read first in an incident. s-1 and s-2 are the first wave, and all run 1.0.0. */
let lab: HubLab;
beforeEach(async () => {
  lab = await hubWithSites([{ ring: "lab" }, { ring: "lab" }, { ring: "shop" }, { ring: "shop" }]);
  lab.deploy(rollout("1.0.0"));
  await lab.pass(30);
  lab.publish(2);
});
afterEach(() => lab.end());

const fleet = () => fleetView(lab.hub.read());
function lastRun() {
  const run = fleet().runs.at(-1);
  if (run?.health === undefined) throw new Error("no run");
  return { ...run, health: describeHealth(run.health) };
}

async function failInTheFirstWave(): Promise<void> {
  const sites = [lab.site("s-1"), lab.site("s-2")];
  // Both begin the update before either of them fails.
  for (const site of sites) Object.assign(site, { applies: true }).sick.add("1.1.0");
  lab.deploy(rollout("1.1.0"));
  await lab.pass(8);
  for (const site of sites) site.applies = false;
  await lab.pass(15);
}

test("a failed rollout says that its sites work, what happened, and what to do", async () => {
  await failInTheFirstWave();
  const run = lastRun();
  expect(run.health).toBe("No site is unhealthy, and none is offline.");
  expect(run.words).toMatch(/^Paused because 1\.1\.0 failed at 2 of 2 sites in wave "lab"/);
  expect(run.words).toMatch(/ Both have rolled back to 1\.0\.0 and are healthy\.$/);
  expect(run.next).toMatch(
    /^Release a fix, or run `skerry revert pos --reason TEXT`\. .*`skerry-agent status` at s-[12]\.$/,
  );
  expect(phaseLabel(run).tone).toBe("bad");
  expect(fleet().sites.map((site) => STATE_LABELS[shownState(site)].text)).toEqual([
    "rolled back",
    "rolled back",
    "healthy",
    "healthy",
  ]);
});

test("the advice names `site logs` if the failed version lets the site send its logs", async () => {
  await failInTheFirstWave();
  const snapshot = lab.hub.read();
  const version = snapshot.bundles.get("pos")?.get("1.1.0");
  if (version?.kind !== "accepted") throw new Error("no version");
  const bundles = new Map([["pos", new Map([["1.1.0", { ...version, logSites: {} }]])]]);
  expect(fleetView({ ...snapshot, bundles }).runs.at(-1)?.next).toMatch(/`skerry site logs s-[12] --failed`/);
});

test("a site that is silent after its rollback is not called healthy", async () => {
  await failInTheFirstWave();
  await lab.site("s-2").say("presence", { boot: lab.site("s-2").boot, online: false });
  lab.site("s-2").dark = true;
  await lab.pass(2);
  expect(lastRun().health).toBe("No site is unhealthy, and 1 of 4 sites is offline.");
  expect(lastRun().words).toMatch(/ s-1 has rolled back to 1\.0\.0 and is healthy\.$/);
  expect(describeHealth(fleetHealth(fleet().sites))).toBe("1 of 4 sites has failed, and 1 is offline.");
});

test("a revert does not announce a rollback of sites that are back already", async () => {
  await failInTheFirstWave();
  const preview = lab.hub.previewRollback("pos-2");
  expect(preview && revertEffect({ ...preview, left: [...preview.left] })).toBe(
    "2 sites have rolled back already. No site has to roll back, so a revert only closes the run.",
  );
  for (const id of ["s-1", "s-2"]) lab.site(id).dark = true;
  await lab.hub.act({ run: "pos-2", verb: "revert", who: "ada", reason: "it crashes" });
  expect(lastRun().words).toContain("0 of 2 sites have confirmed the rollback.");
});

test("a pause by a person does not look like a failure", async () => {
  lab.deploy(rollout("1.1.0"));
  await lab.pass(8);
  await lab.hub.act({ run: "pos-2", verb: "pause", who: "ada", reason: "stock-taking" });
  expect(lastRun().next).toBe("To continue, run `skerry rollout resume pos --reason TEXT`.");
  expect(phaseLabel(lastRun()).tone).toBe("away");
  expect(attentionOf(fleet())).toMatchObject([{ severity: "warning" }]);
});

test("a held site that waits for its first version of a bundle is not moving", async () => {
  lab.addSite("s-5", { ring: "shop" });
  lab.site("s-5").dark = true;
  await lab.pass(8);
  await lab.hub.actOnSite({ site: "s-5", verb: "hold", who: "ada", reason: "not open yet" });
  lab.site("s-5").dark = false;
  await lab.site("s-5").hello();
  await lab.pass(15);
  expect(fleet().sites.at(-1)).toMatchObject({ id: "s-5", connection: "online", state: "empty" });
});

test.each([
  ["its first version", "", "1 of 1 sites is unhealthy, and none is offline."],
  ["only the dry run of its first version", "prepare: { ready: 100% }", "No site is unhealthy, and none is offline."],
])("the health of a site that refuses %s", async (_what, prepare, expected) => {
  await lab.end();
  lab = await hubWithSites([{ ring: "lab" }]);
  const site = Object.assign(lab.site("s-1"), { waits: true });
  lab.deploy(rollout("1.0.0", prepare));
  await lab.pass(8);
  const refused = [{ bundle: "pos", digest: shortenDigest(lab.run("pos-1").run.target.digest), code: "requires" }];
  const head = { number: site.number + 1, boot: site.boot, ...site.holds, at: formatTimestamp(lab.clock.now()) };
  await Promise.all([site.say("up/report", { ...head, synced: true, items: [], refused }), lab.settle()]);
  expect(fleet().sites.map(groupOfSite)).toEqual(["failed"]);
  expect([describeHealth(fleetHealth(fleet().sites)), lastRun().health]).toEqual([expected, expected]);
});

test("an old run says how it had ended before a newer one superseded it", async () => {
  await failInTheFirstWave();
  await lab.hub.act({ run: "pos-2", verb: "revert", who: "ada", reason: "wrong prices" });
  lab.publish(3);
  lab.deploy(rollout("1.2.0"));
  await lab.pass(30);
  expect(rolloutList(lab.hub.read()).runs.map(({ words }) => words)).toEqual([
    "Completed. Superseded by pos-2.",
    expect.stringMatching(/^Reverted by ada: wrong prices. .*The next run of the rollout is pos-3.$/),
    "Completed: 4 of 4 sites are updated.",
  ]);
});

test("the audit log shows a change of the root without JSON", () => {
  const before = { "role release": JSON.stringify({ keys: ["ada"], threshold: 1 }) };
  const delegation = { keys: ["ci"], allow: { namespaces: ["shop", "till"], kinds: [] } };
  const after = {
    "role release": JSON.stringify({ keys: ["ada", "bob"], threshold: 2 }),
    "bundles pos": JSON.stringify(delegation),
    signedBy: ["ada"],
    commit: "0f1e2d3c4b5a69788796a5b4c3d2e1f001234567",
  };
  expect(auditChanges({ before, after })).toEqual([
    "role release: keys ada; threshold 1 → keys ada, bob; threshold 2",
    "bundles pos: keys ci; allow (namespaces shop, till; kinds none)",
    "signed by: ada",
    "commit: 0f1e2d3c4b5a",
  ]);
});
