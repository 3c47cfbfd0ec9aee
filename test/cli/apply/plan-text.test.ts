import { expect, test } from "vitest";
import type { Step } from "../../../cli/apply/comparison.ts";
import { isMarkedAsRevert } from "../../../cli/apply/folder-history.ts";
import { planMarkdown } from "../../../cli/apply/plan-text.ts";
import { describeVersion } from "../../../cli/apply/version-text.ts";
import type { BundleVersion } from "../../../cli/inspect/diff-bundles.ts";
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
  const steps = [{ title: text, changes: [text, "````"], effects: [text], paths: [] }];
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
      changes: lines,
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

test("a plan shows no value of a Secret, even if the bundle has it in plain text", () => {
  const withPassword = (password: string): BundleVersion => {
    const secret = {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "db", namespace: "shop" },
      stringData: { password },
    };
    const manifest = JSON.parse(String(Buffer.from(signedBundle().document.body)));
    return { manifest, files: [{ path: "db.json", bytes: Buffer.from(JSON.stringify(secret)) }] };
  };
  expect(describeVersion(withPassword("first"), withPassword("second"))).toEqual([
    "~ v1 Secret shop/db",
    "    /stringData/password changes",
  ]);
});

test.each([
  ['Revert "Use till 1.5.0" (#13)', true],
  ["Undo the till\n\nReverts shops/fleet#12", true],
  ["Undo the till\n\nThis reverts merge request !12", true],
  ["Undo the till\n\nThis reverts commit 5d1c07e9.", true],
  ["Revert the flag after the sale", false],
  ['Reapply "Use till 1.5.0"\n\nThis reverts commit 5d1c07e9.', false],
  ['Revert "Revert "Use till 1.5.0"" (#14)', false],
])("%j is marked as a revert: %s", (message, isMarked) => expect(isMarkedAsRevert(message)).toBe(isMarked));
