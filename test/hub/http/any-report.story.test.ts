import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import { deliveryMetrics } from "../../../hub/features/metrics/delivery-metrics.ts";
import { fleetMetrics } from "../../../hub/features/metrics/fleet-metrics.ts";
import { API_ROUTES } from "../../../hub/http/route-table.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { EVENT_KINDS } from "../../../shared/contract/messages/event.ts";
import { BUNDLE_FLAGS, REPORTED_STATES } from "../../../shared/contract/messages/report.ts";
import { ERROR_CODES } from "../../../shared/errors.ts";
import { byKind } from "../alerts/by-kind.ts";
import { hubWithSites, rollout } from "../engine/hub-lab.ts";
import { serveApi } from "./serve.ts";

const bundle = fc.constantFrom("constructor", "pos", "0", "x".repeat(63));
const number = fc.constantFrom(1, 2, 2 ** 31, Number.MAX_SAFE_INTEGER);
const time = fc.constantFrom("0000-01-01T00:00:00Z", "2026-11-02T08:00:00Z", "9999-12-31T23:59:59Z");
const text = fc.constantFrom("", "__proto__", "\0", "\ud800", '"\n\\', "x".repeat(200));
const code = fc.constantFrom(...ERROR_CODES);
const values = fc.constantFrom("", "f".repeat(16));
const pair = fc.tuple(number, number);

type Fields = Record<string, fc.Arbitrary<unknown>>;

function object(required: Fields, optional: Fields = {}): fc.Arbitrary<Record<string, unknown>> {
  return fc.record({ ...required, ...optional }, { requiredKeys: Object.keys(required), noNullPrototype: true });
}

/** Valid for the schemas, with values at their edges. */
function messages(assignedDigest: string) {
  const digest = fc.constantFrom(assignedDigest, "a".repeat(32));
  const revision = { bundle, digest, values, record: number };
  const item = object(
    { ...revision, state: fc.constantFrom(...REPORTED_STATES), since: time, healthyFor: number },
    {
      marks: fc.tuple(pair, pair),
      previous: digest,
      failed: object({ digest, code }, { values, record: number }),
      waitingOn: text,
      jobs: fc.array(text),
      flags: fc.subarray([...BUNDLE_FLAGS]),
      objects: object({ total: number, healthy: number, drifted: number }),
    },
  );
  const report = object(
    { root: number, record: number, at: time, synced: fc.boolean(), items: fc.array(item) },
    {
      assignment: pair,
      head: number,
      withheld: time,
      held: text,
      refused: fc.array(object({ bundle, digest, code })),
      prepared: fc.tuple(object(revision, { code, diff: digest })),
    },
  );
  const event = object({ at: time, kind: fc.constantFrom(...EVENT_KINDS) }, { bundle, digest, code, words: text });
  return fc.sample(fc.tuple(report, event), { seed: 1, numRuns: 25 });
}

/** These need a login, an answer of the site, or a diff. */
const OTHER_ROUTES = /\/(?:me|people|audit|joins|drive|objects|\{hash\})$/;

test("no signed report or event of one site breaks a view of the fleet", async () => {
  const lab = await hubWithSites();
  onTestFinished(() => lab.end());
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
  const api = await serveApi(lab.hub);
  const site = lab.site("s-1");
  const errors: string[] = [];
  const printError = (line: string) => void errors.push(line);
  const terminal = { folder: ".", now: lab.clock.now(), print: () => {}, printError, env: { SKERRY_HUB: api.url } };
  for (const [report, event] of await messages(shortenDigest(lab.run("pos-1").run.target.digest))) {
    site.number += 1;
    await site.say("up/event", { boot: site.boot, events: [{ ...event, number: site.number }] });
    await site.say("up/report", { ...report, boot: site.boot, number: site.number });
    await lab.settle();
    const snapshot = lab.hub.read();
    expect(snapshot.members.find(({ id }) => id === "s-1")?.site.report?.body).toMatchObject(report);
    for (const { method, path, answer } of API_ROUTES) {
      if (method !== undefined || answer === "events" || OTHER_ROUTES.test(path)) continue;
      const filled = path.replace("sites/{id}", "sites/s-1").replace("{id}", "pos-1").replace("{name}", "pos");
      const withFile = filled.replace(/\/preview$/, `$&?file=${encodeURIComponent(rollout("1.0.0"))}`);
      await api.read(answer, withFile.replace("bundles/pos/changes", "$&?from=1.0.0&to=1.0.0"));
    }
    expect((await fetch(`${api.url}/api/v1/bundles/constructor`)).status).toBeLessThan(500);
    expect(fleetMetrics(snapshot) + deliveryMetrics(snapshot)).not.toMatch(/NaN|undefined/);
    expect(byKind(problemsOf(snapshot, new Map(), { offline: 0, stuck: 0, backup: 0 })).stuck.has("s-2")).toBe(false);
    for (const command of ["fleet status", "site ls"]) await runSkerry(command.split(" "), terminal);
    expect(errors).toEqual([]);
  }
});

test("a report that names more than 1,000 versions is refused", async () => {
  const lab = await hubWithSites();
  onTestFinished(() => lab.end());
  const site = lab.site("s-1");
  const revision = { digest: "a".repeat(32), values: "", record: 1 };
  site.prepared = Array.from({ length: 1_001 }, (_, index) => ({ ...revision, bundle: `b-${index}` }));
  await site.report();
  expect(await lab.notices("too-large")).toEqual([expect.stringContaining("the report names 1001 versions")]);
});
