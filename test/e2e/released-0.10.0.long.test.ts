import { afterEach, expect, test } from "vitest";
import type { FleetView } from "../../shared/api/fleet.ts";
import type { SiteList } from "../../shared/api/site.ts";
import { type Json, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { NEEDS_POSTGRES } from "../contract/store/postgres-server.ts";
import { Undo } from "../lab/demo/undo.ts";
import { eventually, FleetStory } from "../lab/released/fleet-story.ts";
import { Interface } from "../lab/released/interface.ts";
import type { Received } from "../lab/released/receivers.ts";
import { OPENED_AT, openStoredFleet } from "../lab/released/stored-fleet.ts";
import { releasedPrograms } from "../support/released-programs.ts";

/** The present programs go on with a fleet of release 0.10.0 (`test/golden/released/README.md`). */

const LONG = { timeout: 900_000 };
const SITES = ["s-1", "s-2", "s-3", "s-4", "ship"];
const UPDATED = ["s-1", "s-3"];
/** By then, `stock` has been unhealthy for longer than the `site.deadline` of `pos`. */
const HOURS_LATER = new Date(Date.parse(OPENED_AT["0.10.0"]) + 3 * 3_600_000).toISOString();
const ADOPT = "skerry-agent adopt ../drive --report --config ../ship.yaml";
const REPORT_STORED = "ship: the hub has stored its report";

const undo = new Undo();
afterEach(() => undo.all());

async function expectShipAtHub(story: FleetStory, pos: string, signage: string): Promise<void> {
  await eventually(async () =>
    expect((await story.get<FleetView>("fleet")).sites.find(({ id }) => id === "ship")?.bundles).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ bundle: "pos", version: pos }),
        expect.objectContaining({ bundle: "signage", version: signage }),
      ]),
    ),
  );
}

async function expectStoredRuns(story: FleetStory): Promise<void> {
  await story.runIs("pos-3", "rolling");
  for (const id of ["menu-2", "menu-south-2", "dns-2", "printer-2"]) await story.runIs(id, "paused");
  await story.runIs("signage-2", "completed");
}

async function expectStoredState(story: FleetStory): Promise<void> {
  await story.expectStoredEventsAndAudit();
  await expectStoredRuns(story);
  await expectShipAtHub(story, "1.0.0", "1.0.0");
}

async function expectUpdatedShip(story: FleetStory): Promise<void> {
  expect(await story.everRan("ship", "pos")).toEqual(["1.1.0 spring", "1.2.0 spring"]);
  expect(await story.everRan("ship", "signage")).toEqual(["1.0.0 spring", "1.1.0 spring"]);
  // The third password has passed no wave, so the drive has an earlier site record.
  const secret = await story.kube("ship", "GET", "/api/v1/namespaces/signage/secrets/db");
  expect(atob(String(objectAt(secret, "data")["password"]))).toBe("second");
  await expectShipAtHub(story, "1.2.0", "1.1.0");
}

test("no site moves, no run pauses or goes on, and both drives are still known", LONG, async () => {
  const fleet = await openStoredFleet("0.10.0", undo, { at: HOURS_LATER });
  const story = new FleetStory(fleet);
  const everRan = (bundle: string): Promise<string[]> =>
    Promise.all(SITES.map(async (site) => (await story.everRan(site, bundle)).join(", ").replaceAll(" spring", "")));
  await story.addClusters(SITES);
  await story.stopPods(UPDATED, "stock");
  await fleet.startHub();
  await expectStoredState(story);
  await eventually(async () =>
    expect((await story.get<SiteList>("sites?cause=behind&bundle=kiosk")).sites).toMatchObject([{ id: "s-4" }]),
  );
  story.startAgents();
  await story.runs(UPDATED, "pos", "1.2.0 spring");
  await story.isUnhealthy(UPDATED, "stock");
  await story.runs(["s-2"], "pos", "1.1.0 spring");
  // `s-4` learns of the revert, and finishes the update during which it went offline.
  await story.runs(["s-4"], "kiosk", "1.0.0 spring");
  await story.runs(["s-4"], "printer", "1.1.0 spring");
  expect(await story.run("skerry drive read ../drive-returned")).toContain(REPORT_STORED);
  await expectShipAtHub(story, "1.1.0", "1.0.0");
  expect(await everRan("pos")).toEqual(["1.2.0", "1.1.0", "1.2.0", "", "1.1.0"]);
  expect(await everRan("signage")).toEqual(["1.1.0", "1.0.0", "1.1.0", "", "1.0.0"]);
  expect(await everRan("menu")).toEqual(["1.1.0", "", "1.0.0", "", ""]);

  await story.run("skerry-agent release --config ../s-2.yaml");
  await story.runs(["s-2"], "pos", "1.2.0 spring");
  await story.run(ADOPT);
  expect(await story.run("skerry drive read ../drive")).toContain(REPORT_STORED);
  await expectUpdatedShip(story);
  await expectStoredRuns(story);
  expect(await story.run("skerry audit verify")).toContain("none changed or missing");
});

interface Payload {
  id: string;
  kind: string;
  state: "open" | "ended";
  subjects: string[];
}

const payloads = ({ webhook }: Received): Payload[] => webhook.map((body) => JSON.parse(body) as Payload);

function labelsById({ alertmanager }: Received): Record<string, Json> {
  const alerts = alertmanager.flatMap((body) => JSON.parse(body) as { labels: Record<string, string> }[]);
  return Object.fromEntries(alerts.map(({ labels }) => [labels["alert"], labels]));
}

/** Has the fields of each receiver's JSON with their types, and the headers of the emails. */
function shapesOf({ email, ...others }: Received): Interface {
  const found = new Interface();
  for (const [name, bodies] of Object.entries(others))
    for (const body of bodies) found.addJson(name, JSON.parse(body) as Json);
  for (const message of email) found.add("email", ...(message.split("\r\n\r\n")[0]?.match(/^[\w-]+(?=:)/gm) ?? []));
  return found;
}

test("the open alerts are neither repeated nor lost, and receivers get the fields that they know", LONG, async () => {
  const fleet = await openStoredFleet("0.10.0", undo);
  const story = new FleetStory(fleet);
  const stored = JSON.parse(fleet.read("received.json")) as Received;
  const open = [...new Map(payloads(stored).map((each) => [each.id, each])).values()].filter(
    ({ state }) => state === "open",
  );
  expect(open.map(({ kind, subjects }) => `${kind} ${subjects}`).toSorted()).toEqual([
    "offline s-4",
    "paused dns-2",
    "paused menu-south-2,menu-2",
    "paused printer-2",
    "stuck s-1,s-3",
  ]);
  await story.addClusters(SITES);
  await story.stopPods(UPDATED, "stock");
  for (const site of ["s-1", "s-2", "s-3"]) fleet.startAgent(site);
  await fleet.startHub();
  await story.isUnhealthy(UPDATED, "stock");

  // The hub sends its messages in order, so a repeated alert would come before the end of this one.
  await story.run("skerry rollout abort printer --reason replaced");
  const ended = open.find(({ subjects }) => subjects.includes("printer-2"));
  await eventually(async () => expect(payloads(fleet.received())).toMatchObject([{ id: ended?.id, state: "ended" }]));
  await story.run("skerry rollout pause pos --reason checking");
  await eventually(async () => {
    const received = fleet.received();
    expect(payloads(received).slice(1)).toMatchObject([{ kind: "paused", state: "open", subjects: ["pos-3"] }]);
    for (const name of ["slack", "teams", "email"] as const) expect(received[name], name).toHaveLength(2);
    for (const { id } of open) expect(labelsById(received)[id], id).toEqual(labelsById(stored)[id]);
    expect(shapesOf(received).lacks(shapesOf(stored).toText())).toEqual([]);
  });
});

test("an agent of 0.10.0 adopts the drives that both releases of `skerry` write", LONG, async () => {
  const old = releasedPrograms("0.10.0", undo);
  const fleet = await openStoredFleet("0.10.0", undo);
  const story = new FleetStory(fleet);
  await story.addClusters(["ship"]);
  fleet.startAgent("ship", old);
  await fleet.startHub();
  const visit = async (line: string, desk?: string): Promise<void> => {
    await eventually(async () => expect(await story.run("skerry drive write ../drive ship", desk)).toContain(line));
    await story.run(ADOPT, old);
    expect(await story.run("skerry drive read ../drive", desk)).toContain(REPORT_STORED);
  };
  await visit("pos 1.2.0", old);
  await expectUpdatedShip(story);
  await story.run("skerry rollout revert signage --reason wrong");
  await visit("signage 1.0.0 (a rollback");
  await eventually(async () => expect(await story.inCluster("ship", "signage", "pods")).toEqual(["1.0.0 spring"]));
});

test("`skerry` of 0.10.0 reads this hub, and its pipeline's commands update a site", LONG, async () => {
  const old = releasedPrograms("0.10.0", undo);
  const fleet = await openStoredFleet("0.10.0", undo);
  const story = new FleetStory(fleet);
  await story.addClusters(["s-1"]);
  fleet.startAgent("s-1", old);
  await fleet.startHub();
  await expectStoredState(story);
  for (const command of ["fleet status", "site ls", "site show ship", "rollout ls", "rollout status pos"]) {
    const { out, err } = await fleet.run(`skerry ${command}`, old);
    // The list of sites shows only what differs from the fleet.
    const shown = command === "site ls" ? "Kiel Harbour" : "1.2.0";
    expect([command, out, err]).toEqual([command, expect.stringContaining(shown), ""]);
  }
  fleet.edit("fleet/bundles/signage/manifests/app.yaml", (text) => text.replace('"1.1.0"', '"1.1.1"'));
  // The registry of the stored fleet no longer exists.
  fleet.edit("fleet/bundles/signage/bundle.yaml", (text) => text.replace(/^imageMirror: .*\n/m, ""));
  await story.run("git commit --all --message Signage");
  await story.run("git push");
  await eventually(async () => expect(await story.run("skerry plan", old)).toContain("1.1.1"));
  await story.run("skerry apply", old);
  await story.runs(["s-1"], "signage", "1.1.1 spring");
});

test("the backup has the same runs, and the ship's last visit", LONG, async () => {
  const fleet = await openStoredFleet("0.10.0", undo);
  const story = new FleetStory(fleet);
  await story.restoreBackup();
  await fleet.startHub();
  // The hub refuses until it has read the fleet repository.
  await eventually(() => story.run("skerry fleet resume --reason restored"));
  await expectStoredState(story);
});

test("the dump of PostgreSQL has the same runs, and the ship's last visit", {
  ...LONG,
  ...NEEDS_POSTGRES,
}, async () => {
  const fleet = await openStoredFleet("0.10.0", undo);
  const story = new FleetStory(fleet);
  await story.loadDump(undo);
  await fleet.startHub();
  await expectStoredState(story);
});
