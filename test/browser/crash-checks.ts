import { strict as assert } from "node:assert";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { SiteObjects } from "../../shared/contract/messages/site-objects.ts";
import { type Check, counts } from "./check.ts";
import { crashing, healthyInVain } from "./crash-scene.ts";
import { lookAt } from "./failure-checks.ts";
import { calm, short } from "./scenes.ts";
import type { Stage } from "./stage.ts";

const SENTENCE = /pos 1\.4\.0 has crashed 600 times at 100 of 300 sites since .*, mostly OOMKilled in shop\/till\./;
const POD = { name: "till-676cf755bd-krdfd", phase: "Running", ready: [1, 1] as [number, number], restarts: 6 };

function objectsWith(till: object): SiteObjects {
  const objects = [
    { object: "apps/v1 Deployment shop/till", pods: { total: 1, first: [POD] }, ...till },
    { object: "v1 Service shop/till" },
  ];
  return [{ bundle: "pos", total: 2, healthy: 2, drifted: 0, objects }];
}

/** The stage keeps the fields that a later scene leaves out, so each check removes its crashes. */
function withCrashes(what: string, check: (stage: Stage) => Promise<void>): Check {
  const run = async (stage: Stage) => {
    stage.hub.show(crashing(Date.now()));
    try {
      await check(stage);
    } finally {
      stage.hub.show({ ...calm(Date.now()), crashes: [] });
      stage.hub.siteObjects = { missing: "the site is offline" };
    }
  };
  return { what, run };
}

export const CRASH_CHECKS: readonly Check[] = [
  withCrashes("a version that crashes is told once, with its way back and its sites", async (stage) => {
    const page = await stage.open();
    const item = page.locator(".card", { hasText: SENTENCE });
    await item.getByText("all 100 crashing sites have the label region=north").waitFor();
    await counts(page.locator(".card"), 1);
    assert.deepEqual(await item.getByRole("button").allInnerTexts(), ["Revert", "Resume"]);
    await page.locator(".health.tone-bad", { hasText: "pos crashes at 100 sites." }).waitFor();
    await stage.shot(page, "crashes-fleet", false);
    await page.getByRole("link", { name: "pos 1.4.0", exact: true }).click();
    await page.getByRole("heading", { level: 1, name: "pos 1.4.0" }).waitFor();
    await counts(page.getByText(SENTENCE), 1);
    assert.equal(await page.locator(".rollout > .verbs").getByRole("button").first().innerText(), "Revert");
    await stage.shot(page, "crashes-rollout", false);
    await page.getByRole("button", { name: "Resume" }).click();
    await page.getByRole("dialog").getByText("You accept the crashes so far").waitFor();
    await page.keyboard.press("Escape");
    await page.getByRole("link", { name: "pos crashes at 100 sites" }).click();
    await page.getByRole("button", { name: "100 crashing" }).waitFor();
  }),
  withCrashes("a failed Job and a stopped workload have cards, although all objects are healthy", async (stage) => {
    stage.hub.show(healthyInVain(Date.now()));
    const page = await stage.open();
    await page.locator(".card", { hasText: "with a failed Job in shop/report (BackoffLimitExceeded" }).waitFor();
    await page.locator(".card", { hasText: "shop/db was scaled to 0 replicas instead of 2" }).waitFor();
    await stage.shot(page, "crashes-hidden", false);
    const site = await stage.open({}, "sites/s-0002");
    await site.getByText("kubectl -n shop scale deployment/db --replicas=2").first().waitFor({ state: "attached" });
    await stage.shot(site, "crashes-hidden-site", false);
  }),
  withCrashes("a bundle's page has a bar for each version, and the one that crashes stands out", async (stage) => {
    const page = await stage.open({}, "bundles/pos");
    const rows = page.getByRole("region", { name: "Crashes for each site and day" }).getByRole("listitem");
    await counts(rows, 4);
    // 600 crashes at 300 sites in a quarter of a day are 8 for each site and day.
    assert.match(await rows.first().innerText(), /^1\.4\.0\s+8\s+600 crashes, counted at 300 sites/);
    const widths = await rows.locator("i").evaluateAll((bars) => bars.map((bar) => bar.getBoundingClientRect().width));
    const [newest = 0, ...earlier] = widths;
    assert.ok(earlier.length === 3 && earlier.every((width) => 20 * width < newest), `the bars are ${widths} wide`);
    await lookAt(stage, page, "crashes-bundle");
  }),
  withCrashes(
    "a site's page leads with its crashes, and a workload that crashes is not blue or green",
    async (stage) => {
      const { hub } = stage;
      const at = Date.now() - 9 * 86_400_000;
      const words = "container till has not passed its readiness probe";
      const failure = { kind: "failed", bundle: "pos", digest: short(2), code: "unhealthy", words } as const;
      hub.stored.push({ row: 99, site: "s-0100", at, event: { number: 1, at: formatTimestamp(at), ...failure } });
      try {
        const loop = "keeps crashing: CrashLoopBackOff: container till exited with code 137 (OOMKilled)";
        for (const [name, till] of [
          ["loop", { health: "progressing", reason: loop }],
          ["between", {}],
        ] as const) {
          hub.siteObjects = { at: Date.now(), objects: objectsWith(till) };
          const page = await stage.open({}, "sites/s-0100");
          const wrong = page.getByRole("region", { name: "What is wrong here" });
          await wrong.getByText(/pos has crashed 6 times in the last day, last OOMKilled in shop\/till/).waitFor();
          await page.getByRole("button", { name: "Log of the last crash" }).waitFor();
          await page.getByText("An earlier update that failed").waitFor();
          await counts(page.getByText("Last failure"), 0);
          const rows = page.locator(".tree [class^=tone-]", { hasText: POD.name });
          await counts(rows, 2);
          for (const row of await rows.all())
            assert.match((await row.getAttribute("class")) ?? "", /^tone-(bad|warn)$/);
          await lookAt(stage, page, `crashes-site-${name}`);
        }
        await (await stage.open({}, "sites/s-0400")).getByText("not counted").waitFor();
      } finally {
        hub.stored.pop();
      }
    },
  ),
];
