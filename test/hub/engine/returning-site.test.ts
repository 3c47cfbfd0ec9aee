import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { SiteEvaluator } from "../../../hub/rollout/site-evaluator.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { VERSION } from "../../../shared/version.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

let lab: HubLab;

beforeEach(async () => {
  lab = await hubWithSites();
  for (const site of lab.sites.values()) await site.hello({ agent: VERSION });
  lab.deploy(rollout("1.0.0"));
  await lab.pass(40);
});

afterEach(async () => {
  vi.restoreAllMocks();
  await lab.end();
});

async function loseConnection(): Promise<void> {
  await lab.site("s-2").say("presence", { online: false, boot: lab.site("s-2").boot });
  lab.clock.advance(3_600_000);
  await lab.settle();
}

async function restartHub(): Promise<void> {
  await lab.kill();
  await lab.start();
  await lab.site("s-1").report();
  await lab.settle();
}

/** Connects the site s-2, and returns the work that the hub does for it. */
async function workForReturn(): Promise<Record<"evaluated" | "stored" | "sent", Set<string>>> {
  const site = lab.site("s-2");
  const evaluate = vi.spyOn(SiteEvaluator.prototype, "evaluate");
  lab.commits.length = 0;
  lab.trace.length = 0;
  await site.say("presence", { online: true, boot: site.boot });
  site.answerTo = () => null;
  await site.hello({ agent: VERSION, report: site.number });
  await site.report();
  lab.clock.advance(2_000);
  await lab.settle();
  const parts = lab.commits.flatMap(({ batch }) => Object.entries(batch));
  return {
    evaluated: new Set((evaluate.mock.contexts as SiteEvaluator[]).flatMap(({ desired }) => [...desired.keys()])),
    stored: new Set(parts.flatMap(([name, rows]) => (Array.isArray(rows) && rows.length === 0 ? [] : name))),
    sent: new Set(lab.trace.filter((effect) => effect.startsWith("bus."))),
  };
}

test.each([
  ["an hour offline", loseConnection],
  ["a restart of the hub", restartHub],
])("after %s, an unchanged site is only stored and answered", async (_, interrupt) => {
  await interrupt();
  // The hub announces its version in the form of a question.
  expect(await workForReturn()).toEqual({
    evaluated: new Set(),
    stored: new Set(["sites", "connections"]),
    sent: new Set(["bus.ack", "bus.ask"]),
  });
  expect(lab.site("s-2").acks.at(-1)?.report).toBe(lab.site("s-2").number);
});

test("a site that returns unhealthy is evaluated, but the other site is not", async () => {
  await loseConnection();
  lab.site("s-2").unhealthy.set("pos", "CrashLoopBackOff");
  expect((await workForReturn()).evaluated).toEqual(new Set(["s-2"]));
});

const unchangedAt = (): string => formatTimestamp(lab.clock.now());

test("after a restart, hellos that confirm the stored reports are enough for a new run to begin", async () => {
  await lab.kill();
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.start();
  lab.trace.length = 0;
  for (const site of lab.sites.values()) await site.hello({ report: site.number, unchangedAt: unchangedAt() });
  // The hub would wait a minute for sites that it does not count as back.
  for (let second = 0; second < 20; second += 1) {
    lab.clock.advance(1_000);
    await lab.settle();
  }

  expect(lab.site("s-1").version("pos")).toBe("1.1.0");
  expect(lab.site("s-2").acks.at(-1)?.full).toBeUndefined();
  expect(lab.trace).not.toContain("bus.ask");
});

test.each([
  ["an earlier report", (number: number) => ({ report: number - 1 })],
  ["the report of another start", (number: number) => ({ report: number, boot: "f".repeat(16) })],
])("a hello that confirms %s is asked for a new report", async (_, claim) => {
  const site = lab.site("s-2");
  await site.hello({ ...claim(site.number), unchangedAt: unchangedAt() });
  lab.clock.advance(2_000);
  await lab.settle();
  expect(site.acks.at(-1)?.full).toBe(true);
});
