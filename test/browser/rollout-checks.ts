import { strict as assert } from "node:assert";
import { held } from "../hub/rollout/outlook.ts";
import { seen } from "../hub/views/sample.ts";
import { type Check, counts, REFUSED } from "./check.ts";
import { brokenLab, DIFF, paused, prepared, rolling, soaking, unapproved } from "./scenes.ts";
import { TOKEN } from "./stage.ts";

const RUN = "rollouts/pos/pos-2f81c0";

export const ROLLOUT_CHECKS: readonly Check[] = [
  {
    what: "the front moves through the waves without a reload, and the gate is explained",
    run: async (stage) => {
      stage.hub.show(rolling(Date.now()));
      const page = await stage.open({}, RUN);
      await page.evaluate(() => document.body.setAttribute("data-same", "yes"));
      const openWave = page.locator(".wave-open");
      await openWave.getByText("2 updated").waitFor();
      await page.getByText('In wave "canary", 2 of 5 sites are updated and healthy').waitFor();
      const waiting = await page.getByRole("region", { name: "Sites that are not done" }).innerText();
      assert.match(waiting, /s-0005\s+canary\s+applying[\s\S]*Job shop\/migrate-4 has not completed/);
      assert.match(waiting, /s-0007\s+canary\s+offline/);
      stage.hub.show(soaking(Date.now()));
      await openWave.getByText("5 updated").waitFor();
      await page.getByText('Wave "canary" has soaked for 6 min of 10 min').waitFor();
      await page.getByText("s-0007 is offline").waitFor();
      assert.equal(await page.locator("body").getAttribute("data-same"), "yes");
    },
  },
  {
    what: "a run that waits for an earlier wave says why",
    run: async (stage) => {
      stage.hub.show(brokenLab(Date.now()));
      const page = await stage.open({}, RUN);
      await page.getByText('In the earlier wave "lab", 1 of 2 sites has become unhealthy with 1.2.0').waitFor();
      await page.getByText("until that wave has 2 healthy sites again").waitFor();
      await page.locator(".wave-passed").getByText("1 unhealthy").waitFor();
      await stage.shot(page, "broken-wave-light");
    },
  },
  {
    what: "dry-run results are shown, and a diff is loaded on request",
    run: async (stage) => {
      const scene = prepared(Date.now());
      stage.hub.show(scene);
      for (const { run } of scene.runs) stage.hub.diffs.set(`${run.id} ${"a".repeat(32)}`, DIFF);
      const page = await stage.open({}, RUN);
      await page.getByText("Dry run: 3 different results").click();
      assert.match(
        await page.locator(".preview-row").first().innerText(),
        /12 sites not ready: the API server refused a request, or did not answer s-0007/,
      );
      await page.getByText("4,800 sites").click();
      await page.getByText("/spec/replicas").waitFor();
      const shown = await page.locator(".changes").innerText();
      assert.match(shown, /delete\s+apps\/v1 Deployment shop\/old-till/);
      assert.match(shown, /till:1\.1\.0[\s\S]*till:1\.2\.0[\s\S]*would violate PodSecurity/);
      await stage.shot(page, "prepared-light");
      await stage.expecting(REFUSED, async () => {
        await page.getByText("188 sites").click();
        await page.getByText("Not available yet").waitFor();
      });
    },
  },
  {
    what: "takeovers that wait are explained, and their approval names the sites",
    run: async (stage) => {
      stage.hub.show(unapproved(Date.now()));
      const page = await stage.open({}, RUN);
      await counts(page.getByRole("cell", { name: "needs an approval" }), 6);
      await page.getByRole("button", { name: "Approve" }).click();
      await page.getByText("You approve the takeover of s-0003").waitFor();
      await stage.shot(page, "takeover-dialog-light");
    },
  },
  {
    what: "each verb says what will happen to how many sites; a refusal is shown in the dialog",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      stage.hub.bundleRevert = {
        groups: [{ sites: ["s-0001", "s-0002"], from: "1.2.0", to: "1.1.0" }],
        left: [{ site: "s-0007", why: "a phase without return is through there" }],
        jobs: [{ job: "shop/migrate-4 of 1.2.0: complete", sites: 40 }],
      };
      const page = await stage.open({}, RUN);
      const verbs = page.locator(".rollout > .verbs").getByRole("button");
      assert.deepEqual(await verbs.allInnerTexts(), ["Revert", "Retry failed", "Resume"]);
      await page.getByText("More actions").click();
      const more = page.locator(".more-actions").getByRole("button");
      await counts(more, 4);
      assert.deepEqual(await more.allInnerTexts(), ["Keep paused", "Promote", "Skip a site", "Abort"]);
      await stage.shot(page, "more-actions", false);
      const dialog = page.getByRole("dialog");
      for (const [verb, effect] of [
        ["Promote", "Wave rest with 18 sites opens now"],
        ["Retry failed", "2 failed sites will get this version again"],
        ["Abort", "19 sites will not get this version"],
        ["Revert", "will roll back from 1.2.0 to 1.1.0"],
      ] as const) {
        await page.getByRole("button", { name: verb }).press("Enter");
        await dialog.getByText(effect).waitFor();
        if (verb === "Revert") break;
        await page.keyboard.press("Escape");
        await counts(page.locator("dialog[open]"), 0);
      }
      const words = await dialog.innerText();
      assert.match(words, /not undo Job shop\/migrate-4 of 1\.2\.0: complete, which ran at 40 sites/);
      assert.match(words, /1 site \(s-0007\) cannot roll back, because a phase without return/);
      await stage.shot(page, "revert-light", false);
      await dialog.getByRole("button", { name: "Cancel" }).click();
      stage.hub.show(rolling(Date.now()));
      await page.getByRole("button", { name: "Pause", exact: true }).click();
      await dialog.getByLabel("Your name").fill("Ann");
      await dialog.getByLabel("Reason").fill("the tills are busy");
      await dialog.getByLabel("Token", { exact: true }).fill("wrong");
      await stage.expecting(REFUSED, async () => {
        await page.keyboard.press("Enter");
        await dialog.getByRole("alert").waitFor();
      });
      await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
      await dialog.getByRole("button", { name: "Pause" }).click();
      await page.getByText("Paused by Ann (by the hub's token): the tills are busy").waitFor();
      await counts(page.locator("dialog[open]"), 0);
    },
  },
  {
    what: "all rollouts can be paused and resumed together",
    run: async (stage) => {
      stage.hub.show(rolling(Date.now()));
      const page = await stage.open();
      const dialog = page.getByRole("dialog");
      await page.getByRole("button", { name: "Pause all" }).click();
      await dialog.getByText("1 run will pause, and 18 sites will wait").waitFor();
      await dialog.getByRole("button", { name: "Cancel" }).click();
      const paused = { at: Date.now() - 60_000, by: [{ who: "ada", reason: "a bad certificate" }] };
      stage.hub.show({ ...rolling(Date.now()), paused });
      await page.getByText("by ada: a bad certificate").waitFor();
      await page.getByRole("region", { name: "Needs attention" }).getByRole("button", { name: "Resume all" }).click();
      await dialog.getByText("All runs that this pause stopped continue").waitFor();
      stage.hub.show({ paused: undefined } as object);
    },
  },
  {
    what: "a freeze can be planned and cancelled",
    run: async (stage) => {
      stage.hub.show(rolling(Date.now()));
      const page = await stage.open({ timezoneId: "Asia/Tokyo" });
      const dialog = page.getByRole("dialog");
      const send = async (button: string) => {
        await dialog.getByLabel("Reason").fill("holidays");
        await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
        await dialog.getByLabel("Your name").fill("Ann");
        await stage.shot(page, `freeze-${button.toLowerCase()}`, false);
        const request = page.waitForRequest("**/api/v1/fleet/*");
        await dialog.getByRole("button", { name: button }).click();
        await counts(page.locator("dialog[open]"), 0);
        return (await request).postDataJSON();
      };
      const [from, until] = ["2099-12-20T00:00:00Z", "2100-01-04T06:00:00Z"];
      await page.getByRole("button", { name: "Plan a freeze" }).click();
      await dialog.getByLabel("From").fill("2099-12-20T09:00");
      await dialog.getByLabel("Until (Asia/Tokyo)").fill("2100-01-04T15:00");
      assert.deepEqual(await send("Freeze"), { who: "Ann", reason: "holidays", from, until });
      const freezes = [{ who: "Ann", reason: "holidays", from: Date.parse(from), until: Date.parse(until) }];
      stage.hub.show({ ...rolling(Date.now()), freezes });
      await page
        .getByText("A freeze is planned from 20 Dec 2099 09:00 until 4 Jan 2100 15:00, by Ann: holidays")
        .waitFor();
      await stage.shot(page, "freeze-planned", false);
      await page.getByRole("button", { name: "Cancel the freeze" }).click();
      const pauses = [{ who: "Ann", reason: "holidays", from, until, hasBegun: false }];
      assert.deepEqual(await send("Remove"), { who: "Ann", reason: "holidays", freeze: from, pauses });
      stage.hub.show({ freezes: [] });
    },
  },
  {
    what: "resume ends a freeze only with the consent of the person",
    run: async (stage) => {
      const freezes = [{ who: "bob", reason: "holidays", from: Date.parse("2020-12-20"), until: null }];
      const paused = { at: Date.now(), by: [{ who: "bob", reason: "freeze: holidays", isFreeze: true as const }] };
      stage.hub.show({ ...rolling(Date.now()), paused, freezes });
      const page = await stage.open();
      const dialog = page.getByRole("dialog");
      const sent = stage.hub.fleetActs.length;
      await page.getByRole("button", { name: "Resume all" }).click();
      await dialog.getByLabel("Reason").fill("the holidays are over");
      await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
      await dialog.getByLabel("Your name").fill("Ann");
      await dialog.getByRole("button", { name: "Resume" }).click();
      await counts(page.locator("dialog[open] input:invalid:focus"), 1);
      await dialog.getByLabel("End the freeze from 20 Dec 2020 00:00 until a person resumes, by bob").check();
      await stage.shot(page, "freeze-resume", false);
      await dialog.getByRole("button", { name: "Resume" }).click();
      await counts(page.locator("dialog[open]"), 0);
      assert.equal(stage.hub.fleetActs.length, sent + 1);
      stage.hub.show({ paused: undefined, freezes: [] } as object);
    },
  },
  {
    what: "the dialog says so if the hub had the same request before",
    run: async (stage) => {
      stage.hub.show({ ...rolling(Date.now()), paused: { at: Date.now(), by: [{ who: "bob", reason: "tills" }] } });
      const page = await stage.open();
      const json = { verb: "resume", runs: [], left: [], isRepeated: true };
      await page.route("**/api/v1/fleet/resume", (route) => route.fulfill({ json }));
      const dialog = page.getByRole("dialog");
      await page.getByRole("button", { name: "Resume all" }).click();
      await dialog.getByLabel("Reason").fill("go on");
      await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
      await dialog.getByRole("button", { name: "Resume" }).click();
      await dialog.getByRole("alert").getByText("give another reason").waitFor();
      await stage.shot(page, "repeated-request", false);
      stage.hub.show({ paused: undefined } as object);
    },
  },
  {
    what: "a role with limits has no button that gets past a pause of the fleet",
    run: async (stage) => {
      const paused = { at: Date.now(), by: [{ who: "ada", reason: "a bad certificate" }] };
      stage.hub.show({ ...rolling(Date.now()), paused });
      const page = await stage.open();
      const grants = [{ roles: ["operator"], bundles: ["pos"] }];
      const json = { name: "tom", roles: ["operator"], grants, session: null };
      await page.route("**/api/v1/me", (route) => route.fulfill({ json }));
      await page.reload();
      await page.getByText("by ada: a bad certificate").waitFor();
      await counts(page.getByRole("button", { name: /Resume all|Plan a freeze/ }), 0);
      await stage.shot(page, "paused-limited", false);
      stage.hub.show({ paused: undefined } as object);
    },
  },
  {
    what: "a viewer has no buttons, and gets the commands instead",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const page = await stage.open();
      const json = { name: "tom", roles: ["viewer"], grants: [{ roles: ["viewer"] }], session: null };
      await page.route("**/api/v1/me", (route) => route.fulfill({ json }));
      await page.reload();
      await page.getByText("skerry revert pos").waitFor();
      await counts(page.locator("main").getByRole("button"), 0);
    },
  },
  {
    what: "a gate that also counts sites of others is shown without figures",
    run: async (stage) => {
      const { runs = [], ...scene } = rolling(Date.now());
      stage.hub.show({
        ...scene,
        runs: runs.map(({ run, heldBy: [first], siteSummary }) =>
          seen(run, first ? held({ ...first, partial: true }) : { heldBy: [], siteSummary }),
        ),
      });
      const page = await stage.open({}, RUN);
      await page.getByText("In your part of the fleet, 2 of 5 sites are updated").waitFor();
      await counts(page.getByText("the gate needs"), 0);
      await stage.shot(page, "gate-limited", false);
    },
  },
  {
    what: "a site gets an action from its page, and the answer of the hub is shown",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const page = await stage.open({}, "sites/s-0005");
      const dialog = page.getByRole("dialog");
      await page.getByRole("button", { name: "Retry" }).press("Enter");
      await dialog.getByLabel("Your name").fill("Ann");
      await dialog.getByLabel("Reason").fill("its box was changed");
      await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
      await stage.expecting(REFUSED, async () => {
        await dialog.getByRole("button", { name: "Retry" }).click();
        await dialog.getByRole("alert").getByText("nothing to retry at s-0005: no assigned version failed").waitFor();
      });
      await page.keyboard.press("Escape");
      await page.getByRole("button", { name: "Redeploy" }).press("Enter");
      await dialog.getByLabel("Reason").fill("its box was changed");
      await dialog.getByRole("button", { name: "Redeploy" }).click();
      await dialog.getByRole("status").getByText("s-0005: redeploy is done").waitFor();
      await dialog.getByRole("button", { name: "Close" }).press("Enter");
      await counts(page.locator("dialog[open]"), 0);
      const who = "Ann (by the hub's token)";
      const told = { site: "s-0005", verb: "redeploy", who, reason: "its box was changed" };
      assert.equal(stage.hub.siteActs.length, 1);
      assert.partialDeepStrictEqual(stage.hub.siteActs[0], told);
    },
  },
  {
    what: "a revert cannot be sent until a person has chosen between the versions of the rollouts",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const choices = [
        { to: "1.1.0", rollouts: ["pos-staging"] },
        { to: "1.0.0", rollouts: ["pos"] },
      ];
      stage.hub.bundleRevert = { to: null, choices, runs: [] };
      const page = await stage.open({}, RUN);
      const dialog = page.getByRole("dialog");
      await page.getByRole("button", { name: "Revert" }).click();
      const choice = dialog.getByLabel("1.1.0 comes before the version of pos-staging");
      await choice.waitFor();
      assert.equal(await dialog.getByRole("button", { name: "Revert" }).isDisabled(), true);
      stage.hub.bundleRevert = {};
      await choice.check();
      await dialog.getByText("This reverts pos 1.2.0 to 1.1.0").waitFor();
      assert.equal(await dialog.getByRole("button", { name: "Revert" }).isDisabled(), false);
      await stage.shot(page, "revert-choices-light", false);
    },
  },
  {
    what: "one site is sent back from its page",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      stage.hub.sitePreview.revertsTo = new Map([["pos", "1.1.0"]]);
      const page = await stage.open({}, "sites/s-0001");
      const dialog = page.getByRole("dialog");
      await page.getByRole("button", { name: "Revert pos here" }).click();
      await dialog.getByText("This site rolls back to pos 1.1.0").waitFor();
      await dialog.getByLabel("Your name").fill("Ann");
      await dialog.getByLabel("Reason").fill("its printer fails");
      await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
      await stage.shot(page, "site-revert-light", false);
      await dialog.getByRole("button", { name: "Revert" }).click();
      await dialog.getByRole("status").getByText("s-0001: revert is done").waitFor();
      assert.partialDeepStrictEqual(stage.hub.siteActs.at(-1), { site: "s-0001", verb: "revert", bundles: ["pos"] });
    },
  },
  {
    what: "a site has no button for a revert that the hub would refuse",
    run: async (stage) => {
      const { members = [], ...scene } = paused(Date.now());
      stage.hub.sitePreview.revertsTo = new Map();
      stage.hub.show({ ...scene, members: members.map((each) => ({ ...each, description: { hostname: "box" } })) });
      const page = await stage.open({}, "sites/s-0001");
      // This text comes with the same answer of the hub as the button would.
      await page.getByText("box", { exact: true }).waitFor();
      await page.getByRole("button", { name: "Suspend pos" }).waitFor();
      await counts(page.getByRole("button", { name: "Revert pos here" }), 0);
    },
  },
  {
    what: "texts of sites and people stay texts",
    run: async (stage) => {
      const page = await stage.open({}, "events");
      await page.getByText("<img src=x onerror=").waitFor();
      await counts(page.locator("img"), 0);
      assert.equal(await page.title(), "Events · Skerry");
    },
  },
];
