/** These tests send a hub what agents of other releases say, and read it as people do. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { fleetMetrics } from "../../../hub/features/metrics/fleet-metrics.ts";
import { report } from "../../../shared/contract/messages/report.ts";
import { networkRows } from "../../../shared/texts/network-text.ts";
import { changedAt } from "../../shared/documents/document-places.ts";
import { fieldsOf } from "../../support/schema-growth.ts";
import { ShopLab, SOAKING } from "./shop-lab.ts";
import { detailsOf, statusAtHub } from "./shown.ts";

const EXAMPLE = new URL("../../golden/documents/report/full.json", import.meta.url);
const FULL = report.parse(JSON.parse(readFileSync(EXAMPLE, "utf8")));
const PATHS_OF_CODES = Object.entries(fieldsOf({ report })).flatMap(([path, { isOpen }]) =>
  isOpen ? [path.replaceAll("[]", "0").split("/").slice(1)] : [],
);

function siteIn(lab: ShopLab, id: string) {
  const site = lab.fleet().sites.find((each) => each.id === id);
  if (site === undefined) throw new Error(`the hub does not show ${id}`);
  return site;
}

test("an agent that is too old is seen, and the status says that it must be upgraded", async () => {
  const lab = await ShopLab.running();
  await lab.site("s-2").hello({ agent: "0.11.0" });
  await lab.site("s-3").hello({ agent: "0.12.0" });
  await lab.pass(2);
  expect(siteIn(lab, "s-2")).toMatchObject({ connection: "online", agent: "0.11.0" });
  expect(detailsOf(siteIn(lab, "s-2"))).toEqual(["its agent 0.11.0 must be upgraded to 0.12.0 or newer"]);
  expect(lab.attention().map(({ title }) => title)).toEqual(["The agent is too old for this hub at 1 site"]);

  await lab.site("s-2").hello();
  await lab.pass(2);
  expect(lab.attention()).toEqual([]);
});

test("each code of a report may be unknown, and the hub still shows the site", async () => {
  const lab = await ShopLab.running();
  const site = lab.site("s-2");
  expect(PATHS_OF_CODES.length).toBeGreaterThan(15);
  for (const path of PATHS_OF_CODES) {
    site.number += 1;
    const { assignment: _, ...body } = { ...FULL, boot: site.boot, number: site.number, ofLaterRelease: [1] };
    await site.say("up/report", changedAt(body, path, () => "new-code") as object);
    await lab.settle();
    const snapshot = lab.hub.read();
    const stored = snapshot.members.find(({ id }) => id === "s-2")?.site.report?.body;
    expect(stored).toEqual(changedAt({ ...body, ofLaterRelease: undefined }, path, () => "new-code"));
    const view = siteIn(lab, "s-2");
    const texts = [detailsOf(view), networkRows(view), lab.row("s-2"), lab.attention(), statusAtHub(snapshot)];
    expect(JSON.stringify([texts, lab.alerts(), fleetMetrics(snapshot)]), path.join("/")).not.toContain("undefined");
  }
});

test("a site in an unknown state lets no wave pass, although all of its objects are healthy", async () => {
  const lab = await ShopLab.running();
  const site = lab.site("s-1");
  const say = site.say.bind(site);
  site.say = (kind, body) =>
    say(kind, kind === "up/report" ? (changedAt(body, ["items", 0, "state"], () => "new-state") as object) : body);
  await lab.release("1.1.0", { waves: [{ ...SOAKING.waves[0], soak: "1s" }, { name: "rest" }] });
  const versions = () => ["s-1", "s-2"].map((id) => lab.site(id).version("pos"));
  expect(versions()).toEqual(["1.1.0", "1.0.0"]);
  expect(siteIn(lab, "s-1").state).not.toBe("healthy");

  site.say = say;
  await lab.pass(15);
  expect(versions()).toEqual(["1.1.0", "1.1.0"]);
});

test("an event of an unknown kind is stored and acknowledged, so it does not block the site's outbox", async () => {
  const lab = await ShopLab.running();
  const site = lab.site("s-2");
  const event = { number: 1, at: FULL.at, kind: "new-kind", code: "new-code", words: "no room" };
  await site.say("up/event", { boot: site.boot, events: [{ ...event, size: 3 }] });
  await lab.pass(2);
  expect(site.acks.at(-1)?.event).toBe(1);
  expect(lab.commits.flatMap(({ batch }) => batch.events ?? []).map((stored) => stored.event)).toContainEqual(event);
});
