import { setImmediate as turn } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { parseHistory, type SettingsHistory } from "../../../agent/network/settings-history.ts";
import { SettingsTrial } from "../../../agent/network/settings-trial.ts";
import { NETWORK_BUNDLE } from "../../../shared/contract/documents/network-settings.ts";
import { withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
import type { SettingsReport } from "../../../shared/contract/messages/site-network.ts";
import { FakeClock, seeded } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";

/** `mute` passes the check of the servers, but no answer of the hub and no error. */
type ProxyState = "works" | "dead" | "mute" | "blocks-git";

/** A site that was installed with the proxy `first`. Values are not sealed here. */
class Shop {
  readonly proxies: Record<string, ProxyState> = { first: "works" };
  isHubUp = true;
  proxy = "first";
  reconnects = 0;
  report: SettingsReport | undefined;
  private readonly clock = new FakeClock(0);
  private disk: SettingsHistory = parseHistory(undefined);
  private openedAt = 0;
  private number = 0;
  private trial: SettingsTrial = this.start();

  constructor() {
    onTestFinished(() => this.trial.stop());
  }

  get isOnline(): boolean {
    return this.isHubUp && ["works", "blocks-git"].includes(this.proxies[this.proxy] ?? "dead");
  }

  sign(proxy: string, keepalive = "60s", number = ++this.number): void {
    const values = {
      SKERRY_SITE_PROXY: { entry: proxy, sealed: proxy },
      SKERRY_SITE_KEEPALIVE: { entry: keepalive, sealed: keepalive },
    };
    this.trial.onRecord({ number, values: withSecrets({}, { number, bundles: { [NETWORK_BUNDLE]: { values } } }) });
  }

  async pass(minutes: number): Promise<void> {
    for (let step = 0; step < minutes * 4; step += 1) {
      this.clock.advance(15_000);
      await turn();
    }
  }

  async kill(): Promise<void> {
    const { disk } = this;
    await this.trial.stop();
    this.disk = disk;
    this.trial = this.start();
  }

  private start(): SettingsTrial {
    const { clock } = this;
    this.proxy = this.disk.used["SKERRY_SITE_PROXY"]?.sealed ?? "first";
    return new SettingsTrial(this.disk, {
      clock,
      random: seeded(1),
      log: quiet,
      intervalMs: 60_000,
      unseal: ({ SKERRY_SITE_PROXY: value }) => {
        if (value?.sealed === "invalid") throw new Error("PROXY is invalid");
        return { proxy: value?.sealed ?? "first" };
      },
      connectWith: ({ proxy = "" }) => {
        this.proxy = proxy;
        this.openedAt = clock.monotonic();
        this.reconnects += 1;
      },
      progress: () => {
        const ms = clock.monotonic() - this.openedAt;
        const failures = this.proxies[this.proxy] === "mute" ? 0 : ms / 10_000;
        return { isAnswered: this.isOnline && ms > 0, failures, problem: null };
      },
      findLostServer: async ({ proxy = "" }) => {
        const state = this.proxies[proxy] ?? "dead";
        return this.isOnline && state !== "works" && state !== "mute" ? state : null;
      },
      save: (history) => void (this.disk = history),
      onReport: (report) => void (this.report = report),
    });
  }
}

async function shopWith(proxy: string, state: ProxyState): Promise<Shop> {
  const shop = new Shop();
  shop.proxies[proxy] = state;
  shop.sign(proxy);
  await shop.pass(1);
  return shop;
}

test("settings that work are kept, also after a restart, and the site then stays connected", async () => {
  const shop = await shopWith("new", "works");
  await shop.kill();
  await shop.pass(180);
  expect(shop).toMatchObject({ proxy: "new", reconnects: 1, report: { state: "in-use", text: "proxy new" } });
});

test.each([
  ["new", "dead", "dead"],
  ["new", "blocks-git", "blocks-git"],
  ["invalid", "works", "PROXY is invalid"],
] as const)("the proxy %s (%s) is given up without a reconnect", async (proxy, state, text) => {
  const shop = await shopWith(proxy, state);
  await shop.pass(180);
  expect(shop).toMatchObject({ proxy: "first", reconnects: 0, report: { state: "given-up", text } });
});

test("a site returns within five minutes if the hub does not answer, and at once if it is killed", async () => {
  const shop = await shopWith("new", "mute");
  expect(shop.proxy).toBe("new");
  await shop.pass(4.5);
  expect(shop).toMatchObject({ proxy: "first", report: { state: "given-up" } });
  const killed = await shopWith("new", "mute");
  killed.isHubUp = false;
  await killed.kill();
  expect(killed.proxy).toBe("first");
});

test("settings that come before their proxy are used when the old proxy dies", async () => {
  const shop = await shopWith("new", "dead");
  await shop.pass(600);
  Object.assign(shop.proxies, { first: "dead", new: "works" });
  await shop.pass(3);
  expect(shop).toMatchObject({ proxy: "new", report: { state: "in-use" } });
});

test("a site remembers the previous proxy through many changes of the keep-alive", async () => {
  const shop = await shopWith("second", "works");
  Object.assign(shop.proxies, { first: "dead", third: "works" });
  for (const keepalive of ["10s", "20s", "30s", "40s"]) {
    shop.sign("third", keepalive);
    await shop.pass(1);
  }
  shop.proxies["third"] = "dead";
  await shop.pass(3);
  expect(shop).toMatchObject({ proxy: "second", report: { state: "given-up" } });
});

test("a hub that returns while the site tries rejected settings does not make it keep them", async () => {
  const shop = await shopWith("new", "blocks-git");
  shop.isHubUp = false;
  while (shop.proxy !== "new") await shop.pass(0.25);
  shop.isHubUp = true;
  await shop.pass(2);
  expect(shop).toMatchObject({ proxy: "first", report: { state: "given-up" } });
});

test("an older record changes nothing", async () => {
  const shop = await shopWith("old", "works");
  shop.proxies["new"] = "works";
  shop.sign("new");
  shop.sign("old", "60s", 1);
  await shop.pass(2);
  expect(shop.proxy).toBe("new");
});

test("after any faults, a site finds its installed proxy or its signed one, whichever works", async () => {
  for (let seed = 1; seed <= 60; seed += 1) {
    const random = seeded(seed);
    const pick = <T>(...choices: T[]): T => choices[Math.floor(random() * choices.length)] as T;
    const shop = new Shop();
    let signed = "first";
    for (let step = 0; step < 20; step += 1) {
      await pick<() => unknown>(
        () => {
          signed = pick("a", "b", "c", "d");
          shop.sign(signed);
        },
        () => Object.assign(shop.proxies, { [pick("first", signed)]: pick("works", "works", "dead", "mute") }),
        () => Object.assign(shop, { isHubUp: pick(true, true, false) }),
        () => shop.kill(),
      )();
      await shop.pass(pick(0.25, 1, 7));
    }
    const survivor = pick("first", signed);
    for (const name of Object.keys(shop.proxies)) shop.proxies[name] = "dead";
    shop.proxies[survivor] = "works";
    shop.isHubUp = true;
    await shop.pass(20);
    expect({ seed, proxy: shop.proxy }).toEqual({ seed, proxy: survivor });
  }
});
