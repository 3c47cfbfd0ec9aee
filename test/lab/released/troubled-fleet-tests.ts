/** The stored fleets of 0.10.0 and later have the same troubles and alerts, and share all tests. */
import { expect, test } from "vitest";
import type { SiteList } from "../../../shared/api/site.ts";
import type { Json } from "../../../shared/kubernetes/kube-object.ts";
import type { Undo } from "../demo/undo.ts";
import { eventually, FleetStory } from "./fleet-story.ts";
import {
  ADOPT,
  everRanAt,
  expectShipAtHub,
  expectUpdatedShip,
  LONG,
  REPORT_STORED,
  testCliAndBackups,
  testDrives,
} from "./fleet-tests.ts";
import { Interface } from "./interface.ts";
import type { Received } from "./receivers.ts";
import { OPENED_AT, openStoredFleet, type Release } from "./stored-fleet.ts";

const SITES = ["s-1", "s-2", "s-3", "s-4", "ship"];
const UPDATED = ["s-1", "s-3"];

interface TroubledFleet {
  /** Checks the runs that must stay as they are, also after the sites have reported. */
  expectStoredRuns(story: FleetStory): Promise<void>;
  /** Checks the runs that may change once the sites report. */
  expectBeforeReports?(story: FleetStory): Promise<void>;
  expectAfterReports?(story: FleetStory): Promise<void>;
  /** Lists the kind and the subjects of each alert, in sorted order. */
  openAlerts: readonly string[];
}

export function testTroubledFleet(release: Release, undo: Undo, facts: TroubledFleet): void {
  const { expectStoredRuns, expectBeforeReports, expectAfterReports, openAlerts } = facts;

  async function expectStoredState(story: FleetStory): Promise<void> {
    await story.expectStoredEventsAndAudit();
    await expectStoredRuns(story);
    await expectBeforeReports?.(story);
    await expectShipAtHub(story, "1.0.0", "1.0.0");
  }

  test("no site moves, no run pauses or goes on, and both drives are still known", LONG, async () => {
    // By then, `stock` has been unhealthy for longer than the `site.deadline` of `pos`.
    const at = new Date(Date.parse(OPENED_AT[release]) + 3 * 3_600_000).toISOString();
    const fleet = await openStoredFleet(release, undo, { at });
    const story = new FleetStory(fleet);
    const everRan = (bundle: string) => everRanAt(story, SITES, bundle);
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
    await expectAfterReports?.(story);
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

  test("the open alerts are neither repeated nor lost, and receivers get the fields that they know", LONG, async () => {
    const fleet = await openStoredFleet(release, undo);
    const story = new FleetStory(fleet);
    const stored = JSON.parse(fleet.read("received.json")) as Received;
    const open = [...new Map(payloads(stored).map((each) => [each.id, each])).values()].filter(
      ({ state }) => state === "open",
    );
    expect(open.map(({ kind, subjects }) => `${kind} ${subjects}`).toSorted()).toEqual(openAlerts);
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

  testDrives(release, undo);
  testCliAndBackups(release, undo, { expectStoredState, inSiteList: "Kiel Harbour" });
}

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
