import { expect, test } from "vitest";
import { examplesOf } from "../../support/doc-examples.ts";
import { fleetFixture } from "../fleet-fixture.ts";

/** These need tools, so `test/k8s/build-tools.k8s.test.ts` and the tests of charts build them. */
const WITH_TOOLS = new Set(["Kustomize", "Helm", "Helm values for groups of sites"]);

const PAGES = [
  "bundles/build.md",
  "bundles/delete-objects.md",
  "bundles/dependencies.md",
  "bundles/health.md",
  "bundles/phases.md",
  "bundles/site-values.md",
  "reference/build-rules.md",
];

const examples = PAGES.flatMap((page) =>
  examplesOf(page).flatMap((example) => (WITH_TOOLS.has(example.section) ? [] : { page, ...example })),
);

test.each(examples)("docs/$page, $section: builds without a warning", async ({ files }) => {
  const fleet = await fleetFixture();
  try {
    fleet.git("rm", "-r", "--quiet", "bundles");
    for (const [path, text] of Object.entries(files)) await fleet.write(path, text);
    fleet.commit("an example");
    expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({ code: 0, err: [] });
  } finally {
    await fleet.remove();
  }
});

test("the pages have examples", () => {
  expect(examples.length).toBeGreaterThan(7);
});
