import { afterEach, beforeEach, expect, test } from "vitest";
import type { Diff } from "../../../shared/contract/messages/diff.ts";
import type { PreparedRevision } from "../../../shared/contract/messages/report.ts";
import { hashDiff } from "../../../shared/verify/diff.ts";
import type { FakeSite } from "./fake-site.ts";
import { HubLab, rollout } from "./hub-lab.ts";

let lab: HubLab;

const diffOf = (object: string): Diff => ({ objects: [{ object, action: "create" }], unchanged: 1 });
const [ONE, TWO] = [diffOf("v1 ConfigMap shop/one"), diffOf("v1 ConfigMap shop/two")];

beforeEach(async () => {
  lab = new HubLab();
  for (const id of ["s-1", "s-2", "s-3", "s-4"]) lab.addSite(id, { ring: "lab" });
  lab.publish(1);
  // No wave opens, so the sites only prepare the version.
  lab.deploy(rollout("1.0.0", 'windows: [{ cron: "0 2 * * *", for: 1h, zone: UTC }]\n'));
  await lab.start();
  await lab.pass(8);
});

afterEach(() => lab.end());

/** From now on the site reports this diff for the target of the run, and answers with `answer`. */
function prepares(id: string, diff: Diff, more: Partial<PreparedRevision> = {}, answer: Diff | null = diff): FakeSite {
  const site = lab.site(id);
  const { target } = lab.run("pos-1").run;
  const [digest, hash] = [target.digest.slice(0, 32), hashDiff(diff)];
  site.prepared = [{ bundle: "pos", digest, values: "", record: 1, diff: hash, ...more }];
  site.answerTo = ({ id: ask }) => (answer === null ? null : { id: ask, boot: site.boot, diff: answer });
  return site;
}

const asks = () => [...lab.sites.values()].flatMap(({ id, questions }) => questions.map(() => id));
const stored = (diff: Diff) => lab.store.diff("pos-1", hashDiff(diff));

test("one site is asked for each diff, and the diff is stored with the run", async () => {
  for (const id of ["s-1", "s-2", "s-3"]) prepares(id, ONE);
  prepares("s-4", TWO, { code: "kube" });
  await lab.pass(4);
  expect(asks()).toEqual(["s-1", "s-4"]);
  expect([await stored(ONE), await stored(TWO)]).toEqual([ONE, TWO]);
  expect(lab.run("pos-1").preview).toEqual({
    rows: [
      { code: "kube", diff: hashDiff(TWO), sites: 1, first: ["s-4"] },
      { code: null, diff: hashDiff(ONE), sites: 3, first: ["s-1", "s-2", "s-3"] },
    ],
    more: 0,
    sites: 4,
  });
  await lab.kill();
  await lab.start();
  await lab.pass(4);
  expect(asks()).toEqual(["s-1", "s-4"]);
  expect(await stored(ONE)).toEqual(ONE);
});

test("a diff that differs from the reported hash is refused, and another site is asked", async () => {
  prepares("s-1", ONE, {}, TWO);
  prepares("s-2", ONE);
  await lab.pass(4);
  expect(asks()).toEqual(["s-1", "s-2"]);
  expect(await stored(ONE)).toEqual(ONE);
  expect(await stored(TWO)).toBeNull();
  expect(await lab.notices("digest")).toEqual([expect.stringContaining("from s-1: digest: the diff")]);
});

test("if a site does not answer, the next one is asked; after the last one, all are asked again later", async () => {
  prepares("s-1", ONE, {}, null);
  await lab.pass(40);
  expect(asks()).toEqual(["s-1"]);
  prepares("s-2", ONE);
  await lab.pass(4);
  expect(asks()).toEqual(["s-1", "s-2"]);
  expect(await stored(ONE)).toEqual(ONE);
});

test("answers without a question are ignored, and the diffs of an ended run are deleted", async () => {
  prepares("s-1", ONE);
  await lab.pass(4);
  const [question] = lab.site("s-1").questions;
  const site = prepares("s-2", TWO, {}, null);
  await lab.pass(2);
  await site.say("up/answer", { id: question?.id ?? "", boot: site.boot, diff: TWO });
  await site.say("up/answer", { id: "made-up", boot: site.boot, diff: TWO });
  await lab.settle();
  expect(await stored(TWO)).toBeNull();
  expect(await stored(ONE)).toEqual(ONE);
  await lab.hub.act({ run: "pos-1", verb: "abort", who: "ann", reason: "not today" });
  expect(await stored(ONE)).toBeNull();
});

test("the only site with a diff is asked again five minutes after it did not answer", async () => {
  prepares("s-1", ONE, {}, null);
  await lab.pass(4);
  prepares("s-1", ONE);
  lab.clock.advance(300_000);
  await lab.pass(4);
  expect(asks()).toEqual(["s-1", "s-1"]);
  expect(await lab.hub.diff("pos-1", hashDiff(ONE))).toEqual(ONE);
});
