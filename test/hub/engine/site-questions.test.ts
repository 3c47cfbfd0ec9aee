import { afterEach, beforeEach, expect, test } from "vitest";
import { HubLab } from "./hub-lab.ts";

const objects = [{ bundle: "pos", total: 1, healthy: 1, drifted: 0, objects: [{ object: "v1 ConfigMap shop/c" }] }];

let lab: HubLab;

beforeEach(async () => {
  lab = new HubLab();
  for (const id of ["s-1", "s-2"]) lab.addSite(id, { ring: "lab" });
  await lab.start();
  await lab.pass(2);
});

afterEach(() => lab.end());

test("a site is asked for its objects, unless its agent is too old", async () => {
  const [site, old] = [lab.site("s-1"), lab.site("s-2")];
  await site.hello({ agent: "0.12.0" });
  await old.hello({ agent: "0.11.0" });
  await lab.settle();
  site.answerTo = ({ id }) => ({ id, boot: site.boot, objects });
  const answers = Promise.all([lab.hub.objects("s-1"), lab.hub.objects("s-1"), lab.hub.objects("s-2")]);
  await lab.settle();
  const known = { objects, at: lab.clock.now() };
  expect(await answers).toEqual([known, known, { missing: expect.stringContaining("upgrade it to 0.12.0") }]);
  const asked = [site, old].map(({ questions }) =>
    questions.map(({ what }) => what).filter((what) => what !== "announce"),
  );
  expect(asked).toEqual([["objects"], []]);
});

test("the hub announces its version after each hello, also to an agent that is too old", async () => {
  const sites = [lab.site("s-1"), lab.site("s-2")];
  for (const site of sites) site.questions.length = 0;
  await lab.site("s-1").hello();
  await lab.site("s-2").hello({ agent: "0.11.0" });
  await lab.settle();
  expect(sites.map(({ questions }) => questions)).toMatchObject([[{ what: "announce" }], [{ what: "announce" }]]);
});

test("the hub remembers when a site connected and went away, also over its own restart", async () => {
  const site = lab.site("s-1");
  const startedAt = lab.clock.now();
  await site.hello();
  await lab.settle();
  lab.clock.advance(5_000);
  await site.say("presence", { online: false, boot: site.boot });
  await lab.settle();
  // It is stored with the next message of any site.
  lab.clock.advance(1_000);
  await lab.site("s-2").hello();
  await lab.settle();
  await lab.kill();
  await lab.start();
  lab.clock.advance(4_000);
  await site.hello();
  await lab.settle();
  const changes = (await lab.hub.connectionChanges("s-1")).filter(({ at }) => at >= startedAt);
  expect(changes.map(({ at, isOnline }) => [at - startedAt, isOnline])).toEqual([
    [0, true],
    [5_000, false],
    [10_000, true],
  ]);
});
