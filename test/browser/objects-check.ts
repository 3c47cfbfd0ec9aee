import { strict as assert } from "node:assert";
import type { SiteObjects } from "../../shared/contract/messages/site-objects.ts";
import { axeViolations } from "./axe.ts";
import type { Check } from "./check.ts";
import { calm, memberFor, rolling } from "./scenes.ts";

export const MARKUP = "<img src=x onerror=\"document.title='broken'\">";
export const OBJECTS: SiteObjects = [
  {
    bundle: "pos",
    total: 14,
    healthy: 11,
    drifted: 1,
    podsMissing:
      'RBAC does not allow it: pods is forbidden: User "system:serviceaccount:skerry-system:skerry-agent" cannot list resource "pods" in API group "" in the namespace "bank"',
    objects: [
      {
        object: "apps/v1 Deployment shop/till",
        health: "progressing",
        reason: "1 of 3 replicas are ready",
        pods: {
          total: 12,
          first: [
            {
              name: "till-5d9c8b7f64-x2v7k",
              phase: "Running",
              health: "failed",
              ready: [0, 1],
              restarts: 17,
              reason: `CrashLoopBackOff: Error (exit code 1): ${MARKUP} cannot open the database`,
            },
            {
              name: "till-5d9c8b7f64-q8mzt",
              phase: "Pending",
              health: "progressing",
              ready: [0, 1],
              restarts: 0,
              reason:
                "Unschedulable: 0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod.",
            },
            { name: "till-7f6b5c4d32-pp9wd", phase: "Running", ready: [2, 2], restarts: 1 },
          ],
        },
      },
      {
        object: "batch/v1 Job shop/migrate-4",
        pods: { total: 1, first: [{ name: "migrate-4-h7x2p", phase: "Succeeded", ready: [0, 1], restarts: 0 }] },
      },
      { object: "v1 ConfigMap shop/rates", drift: "data.rate was changed by kubectl, and the agent is undoing that" },
      { object: "v1 Service shop/till" },
    ],
  },
];

export const OBJECTS_CHECKS: readonly Check[] = [
  {
    what: "the objects of a site have their Pods, with the reason why one does not run",
    run: async (stage) => {
      stage.hub.show(rolling(Date.now()));
      stage.hub.siteObjects = { at: Date.now(), objects: OBJECTS };
      for (const colorScheme of ["light", "dark"] as const) {
        const page = await stage.open({ colorScheme }, "sites/s-0005?open=objects-pos");
        await page.getByText("till-5d9c8b7f64-x2v7k").waitFor();
        const text = await page.locator(".tree").innerText();
        assert.match(
          text,
          /x2v7k Running, 0 of 1 ready, 17 restarts\nCrashLoopBackOff: Error \(exit code 1\): <img src=x/,
        );
        assert.match(text, /h7x2p Succeeded\n/);
        assert.match(text, /9 more Pods/);
        assert.match(text, /cannot list all Pods: RBAC does not allow it/);
        assert.notEqual(await page.title(), "broken");
        for (const width of [1280, 390]) {
          await page.setViewportSize({ width, height: 900 });
          const over = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
          assert.ok(over <= 0, `${over} px too wide for ${width}`);
          assert.deepEqual(await axeViolations(page), [], `${colorScheme}, ${width} px`);
          await stage.shot(page, `site-objects-${width}-${colorScheme}`);
        }
      }
    },
  },
  {
    what: "the objects of a site follow its link and its events, and can be refreshed",
    run: async (stage) => {
      const { hub } = stage;
      const shop = { id: "s-0001", labels: {} };
      const online = memberFor(shop, undefined, Date.now());
      // A time in the future never makes the page ask again by itself.
      const at = Date.now() + 3_600_000;
      const answerWith = (name: string, restarts = 0): void => {
        const pods = { total: 1, first: [{ name, phase: "Running", ready: [1, 1] as [1, 1], restarts }] };
        const objects = [{ object: "apps/v1 Deployment shop/till", pods }];
        hub.siteObjects = { at, objects: [{ bundle: "pos", total: 1, healthy: 1, drifted: 0, objects }] };
      };
      hub.show({ ...calm(Date.now()), members: [memberFor(shop, "offline", Date.now())] });
      hub.siteObjects = { missing: "the site is offline" };
      const page = await stage.open({}, "sites/s-0001?open=objects-pos");
      const tree = page.locator(".tree");
      await tree.getByText("the site is offline").waitFor();

      answerWith("till-first");
      hub.show({ members: [online] });
      await tree.getByText("till-first").waitFor();

      answerWith("till-second", 1);
      hub.show({ members: [{ ...online, site: { ...online.site, event: online.site.event + 1 } }] });
      await tree.getByText(/till-second Running, 1 of 1 ready, 1 restart/).waitFor();

      answerWith("till-third");
      await tree.getByText(/As of \d\d:\d\d:\d\d/).waitFor();
      await tree.getByRole("button", { name: "Refresh" }).click();
      await tree.getByText("till-third").waitFor();
      await stage.shot(page, "site-objects-refreshed");
    },
  },
];
