import { expect, it } from "vitest";
import type { Site } from "../../../hub/fleet/site.ts";
import { SiteQuestions } from "../../../hub/messages/site-questions.ts";
import { FakeClock } from "../../support/clock.ts";
import { NOW, siteOf } from "../views/sample.ts";

const boot = "00000000000000aa";
const objects = [{ bundle: "pos", total: 1, healthy: 1, drifted: 0, objects: [{ object: "v1 ConfigMap shop/c" }] }];

function lab() {
  const clock = new FakeClock(NOW);
  const asked: { site: string; id: string }[] = [];
  const questions = new SiteQuestions({ clock, ask: (question) => asked.push(question) });
  const site = (more: Partial<Site> = {}): Site => ({ ...siteOf("s-1").site, ...more });
  const answerLast = () => questions.onAnswers([{ site: "s-1", body: { id: asked.at(-1)?.id ?? "", boot, objects } }]);
  return { clock, asked, questions, site, answerLast };
}

it("two people who ask at the same time cause one question", async () => {
  const { clock, asked, questions, site, answerLast } = lab();
  const both = Promise.all([questions.objects(site()), questions.objects(site())]);
  questions.onAnswers([{ site: "s-1", body: { id: "diff-1", boot } }]);
  answerLast();
  const answer = { objects, at: NOW };
  expect(await both).toEqual([answer, answer]);
  expect(await questions.objects(site())).toEqual(answer);
  expect(asked).toHaveLength(1);
  clock.advance(10_000);
  void questions.objects(site());
  expect(asked).toHaveLength(2);
});

it("a slow site gets a clear answer, and can be asked again", async () => {
  const { clock, asked, questions, site, answerLast } = lab();
  const first = questions.objects(site());
  clock.advance(20_000);
  expect(await first).toEqual({ missing: "the site did not answer within 20 s: try again" });
  answerLast();
  const second = questions.objects(site());
  answerLast();
  expect(await second).toMatchObject({ objects });
  expect(new Set(asked.map(({ id }) => id)).size).toBe(2);
});

it.each<[string, Partial<Site>, string]>([
  ["offline", { presence: "offline" }, "the site is offline, last heard 2026-11-02T07:59:59Z"],
  ["never connected", { heardAt: 0, agent: null }, "the site has never connected"],
  ["an old agent", { agent: "0.11.0" }, "its agent 0.11.0 is too old: upgrade it to 0.12.0 or newer"],
])("%s: the site is not asked", async (_case, more, missing) => {
  const { asked, questions, site } = lab();
  expect(await questions.objects(site(more))).toEqual({ missing });
  expect(asked).toEqual([]);
});

it("after a repair, the site is asked for its objects again", async () => {
  const { asked, questions, site, answerLast } = lab();
  const before = questions.objects(site());
  answerLast();
  await before;
  const restart = questions.operate(site(), { do: "restart", workload: "Deployment/till", namespace: "shop" });
  answerLast();
  await restart;
  void questions.objects(site());
  expect(asked).toHaveLength(3);
});

it("a hub that stops answers those who wait", async () => {
  const { questions, site } = lab();
  const answer = questions.objects(site());
  questions.stop();
  expect(await answer).toEqual({ missing: "the hub is stopping: try again" });
});
