import { expect, test } from "vitest";
import { isMarkedAsRevert } from "../../../cli/apply/folder-history.ts";
import { type BundleVersion, diffBundles } from "../../../cli/inspect/diff-bundles.ts";
import { fieldChanges, formatChange, weighted } from "../../../cli/inspect/field-changes.ts";
import type { Step } from "../../../cli/plan/plan.ts";
import { planLines, planMarkdown } from "../../../cli/plan/plan-text.ts";
import { plainText } from "../../../shared/plain-text.ts";
import { seeded } from "../../support/clock.ts";
import { signedBundle } from "../../support/fleet.ts";

const NOTHING = { steps: [], notices: [] };

/** Returns the lines that CommonMark does not show as code. */
function outsideCode(markdown: string): string[] {
  let fence = "";
  return markdown.split(/\r|\n/).filter((line) => {
    const marks = /^ {0,3}(`{3,})/.exec(line)?.[1] ?? "";
    const wasOpen = fence !== "";
    if (!wasOpen) fence = marks;
    else if (marks.length >= fence.length) fence = "";
    return !wasOpen && fence === "" && line !== "";
  });
}

test("text from files stays text", () => {
  const text = "```\n/merge\r`````\n@everyone </details> <img src=x> [a](https://example.com)";
  const steps = [{ title: text, changes: weighted("field", [text, "````"]), effects: [text], paths: [] }];
  expect(outsideCode(planMarkdown({ steps, notices: [{ kind: "error", paths: [], text }] }, NOTHING))).toEqual([
    "<!-- skerry plan -->",
    "### Plan: 1 change, 1 error.",
  ]);
});

test("a plan for 15 bundles and 3,000 sites fits into a comment, with each bundle and its sites", () => {
  const lines = Array.from({ length: 3000 }, (_, index) => `s-${index}: ${"ü".repeat(300)}`);
  const steps = Array.from(
    { length: 15 },
    (_, index): Step => ({
      title: `app-${index} 1 -> 2`,
      changes: weighted("object", lines),
      effects: [`app-${index}: 3,000 sites`],
      paths: [],
    }),
  );
  const plan = { steps, notices: lines.map((text) => ({ kind: "error" as const, paths: [], text })) };
  const markdown = planMarkdown(plan, plan);
  expect(Buffer.byteLength(markdown)).toBeLessThan(60_000);
  for (const { title, effects } of steps)
    expect(markdown).toMatch(new RegExp(`${title}[^\`]* more, [^\`]*${effects[0]}`, "s"));
  const many = lines.map((title) => ({ title, effects: lines.slice(0, 5), paths: [] }));
  expect(planMarkdown({ steps: many, notices: [] }, plan).length).toBeLessThan(60_000);
});

function versionOf(...objects: object[]): BundleVersion {
  const manifest = JSON.parse(String(Buffer.from(signedBundle().document.body)));
  return {
    manifest,
    files: objects.map((each, at) => ({ path: `${at}.json`, bytes: Buffer.from(JSON.stringify(each)) })),
  };
}

const diff = (before: object[], after: object[]) =>
  diffBundles(versionOf(...before), versionOf(...after)).map(({ text }) => text);
const object = (kind: string, name: string, more = {}) => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace: "shop" },
  ...more,
});
const image = (tag: number): string => `till:${tag}@sha256:${String(tag).repeat(64)}`;
const till = (container: object) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "till", namespace: "shop", annotations: { "skerry.dev/restart-on-change": "true" } },
  spec: { template: { spec: { containers: [{ name: "till", image: image(1), ...container }] } } },
});
const configured = (name: string, conf: string) => [
  till({ envFrom: [{ configMapRef: { name } }] }),
  object("ConfigMap", name, { data: { conf } }),
];

test("a plan shows no value of a Secret, even if the bundle has it in plain text", () => {
  const secret = (password: string) => object("Secret", "db", { stringData: { password } });
  expect(diff([secret("first")], [secret("second")])).toEqual([
    "~ v1 Secret shop/db",
    "    /stringData/password changes",
  ]);
  const patch = object("Secret", "db", { patch: [{ op: "add", path: "/stringData", value: { pin: "second" } }] });
  for (const added of [secret("second"), patch]) expect(diff([], [added]).join()).not.toContain("second");
});

test("a changed line of a file is shown with the workload that it restarts", () => {
  const conf = (host: string) => configured("till", `${`# ${"x".repeat(60)}\n`.repeat(7)}gateway = ${host}\n`);
  expect(diff(conf("pay"), conf("sandbox\r"))).toEqual([
    "~ v1 ConfigMap shop/till (restarts Deployment shop/till)",
    "    /data/conf, line 8:",
    "    - gateway = pay",
    '    + "gateway = sandbox\\r"',
  ]);
});

test("generated names are compared without their hash, and lists by their keys", () => {
  expect(diff(configured("till-2456789bcd", "19"), configured("till-fghkmt2456", "21"))).toEqual([
    "~ apps/v1 Deployment shop/till (restarts its Pods)",
    "~ v1 ConfigMap shop/till-fghkmt2456 (restarts Deployment shop/till)",
    '    /data/conf: "19" -> "21"',
  ]);
  const withEnv = (names: string) => [till({ env: [...names].map((name) => ({ name })) })];
  expect(diff(withEnv("ABC"), withEnv("NABC")).slice(1)).toEqual([
    '    /spec/template/spec/containers/name=till/env/name=N, as entry 1: (none) -> {"name":"N"}',
  ]);
  expect(diff([], [till({})])[1]).toBe("    image till:1");
});

test.each([100, 3000])("%i changed objects push no image and no deletion out of the comment", (count) => {
  const many = (text: string) =>
    Array.from({ length: count }, (_, at) => object("ConfigMap", `c-${at}`, { data: { text: text.repeat(9) } }));
  const changes = diffBundles(
    versionOf(...many(`${"a".repeat(90)}\n`), till({}), object("Service", "old")),
    versionOf(...many(`${"b".repeat(90)}\n`), till({ image: image(2) })),
  );
  const markdown = planMarkdown({ steps: [{ title: "pos", changes, effects: [], paths: [] }], notices: [] }, NOTHING);
  expect(markdown).toMatch(/restarts its Pods.*till:1 -> till:2.*- v1 Service shop\/old.*the log of the job/s);
  expect(markdown.match(/~ v1 ConfigMap/g)?.length).toBeGreaterThanOrEqual(100);
});

test("a change that 15 bundles share stands once, and a bundle's own change stays with it", () => {
  const pods = (seconds: number, more: object[] = []) => [till({ grace: seconds }), ...more];
  const steps = Array.from({ length: 15 }, (_, at): Step => {
    const own = at === 7 ? [object("Service", "new")] : [];
    const changes = diffBundles(versionOf(...pods(30)), versionOf(...pods(at === 9 ? 60 : 45, own)));
    return { title: `app-${at} 1 -> 2`, bundle: `app-${at}`, changes, effects: [`app-${at}: 3 sites`], paths: [] };
  });
  const plan = { steps, notices: [] };
  for (const text of [planMarkdown(plan, NOTHING), planLines(plan, NOTHING).join("\n")]) {
    expect(text.match(/30 -> 45/g)).toHaveLength(1);
    expect(text).toMatch(/14 bundles.*in app-8\n.*app-7 1 -> 2\n {2}\+ v1 Service.*app-9 1 -> 2\n[^`]*30 -> 60/s);
    expect(text).not.toContain("in app-9");
    for (const { title, effects } of steps) expect(text).toMatch(new RegExp(`${title}[^\`]*${effects[0]}`));
  }
});

test("a long addition is one line of a comment, and whole in the log", () => {
  const data = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`key${at}`, "text"]));
  const changes = diffBundles(versionOf(object("ConfigMap", "c")), versionOf(object("ConfigMap", "c", { data })));
  const plan = { steps: [{ title: "pos", changes, effects: [], paths: [] }], notices: [] };
  expect(planMarkdown(plan, NOTHING)).toMatch(/\/data:\n +\+ \(500 lines, which the log of the job shows\)\n```/);
  expect(planLines(plan, NOTHING).join()).toContain("key499");
});

test("two different edits of one value never give the same lines", () => {
  const random = seeded(1);
  const pick = <T>(...choices: T[]): T => choices[Math.floor(random() * choices.length)] as T;
  const some = <T>(make: () => T): T[] => Array.from({ length: pick(0, 1, 2, 3) }, make);
  const text = (): string => some(() => pick("a", "\n", " ", "\t", '"', "1", "x".repeat(250))).join("");
  const value = (): unknown =>
    pick<() => unknown>(
      text,
      () => pick<unknown>(1, null, true),
      () => some(() => pick<unknown>(1, "1", 2)),
    )();
  const shapes = [
    text,
    value,
    () => some(value),
    () => some(() => ({ name: pick<unknown>("a", "b", "1", 1), v: pick(1, 2) })),
  ];
  for (let round = 0; round < 40; round += 1) {
    const make = pick(...shapes);
    const before = make();
    const edits = new Set(Array.from({ length: 200 }, () => JSON.stringify(make())));
    const shown = (edit: string) =>
      fieldChanges(before, JSON.parse(edit))
        .flatMap(formatChange)
        .map((line) => plainText(line).trimEnd());
    const groups = Map.groupBy(edits, (edit) => shown(edit).join("\n"));
    expect(
      [...groups].filter(([, same]) => same.length > 1),
      JSON.stringify(before),
    ).toEqual([]);
  }
});

test.each([
  ['Revert "Use till 1.5.0" (#13)', true],
  ["Undo the till\n\nReverts shops/fleet#12", true],
  ["Undo the till\n\nThis reverts merge request !12", true],
  ["Undo the till\n\nThis reverts commit 5d1c07e9.", true],
  ["Merged PR 13: Revert 'New till'", true],
  ["Undo the till\n\nReverts !12", true],
  [`revert ${"5d".repeat(20)}\n\nrevert New till`, true],
  ["revert: pos 1.1.0 (#3)", true],
  ["revert(pos)!: new till", true],
  ["fix: revert: is a type of commit", false],
  ["revert: revert: pos 1.1.0", false],
  ["Merged PR 14: Revert 'Merged PR 13: Revert 'New till''\n\nReverts !13", false],
  [`revert ${"6e".repeat(20)}\n\nrevert revert ${"5d".repeat(20)}`, false],
  ["Revert the flag after the sale", false],
  ['Reapply "Use till 1.5.0"\n\nThis reverts commit 5d1c07e9.', false],
  ['Revert "Revert "Use till 1.5.0"" (#14)', false],
])("%j is marked as a revert: %s", (message, isMarked) => expect(isMarkedAsRevert(message)).toBe(isMarked));
