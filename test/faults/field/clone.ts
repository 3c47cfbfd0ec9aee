import assert from "node:assert/strict";
import { cpSync, rmSync } from "node:fs";
import { fetchStatus } from "../../../agent/status/client.ts";
import type { FieldStory } from "./play.ts";

const CURE = /two machines\b.*skerry site release shop-1/s;

/** One machine is never taken for two. Two machines are, and the copy completes no rollout. */
export const clone: FieldStory = {
  story: "clone",
  async *play(shop, undo) {
    const shown = async (...args: string[]): Promise<string> => (await shop.stage.skerry(...args)).out;
    await shop.install();
    await shop.stop();
    const copy = await shop.copy(undo);
    for (let round = 0; round < 3; round += 1) {
      await shop.stop();
      rmSync(shop.dataDir, { recursive: true });
      cpSync(copy.dataDir, shop.dataDir, { recursive: true });
      void shop.start();
      await shop.untilWorking();
    }
    assert.doesNotMatch(await shown("site", "show", "shop-1"), /two machines/);
    yield "a disk is restored three times";

    void copy.start();
    await shop.until("the hub names the clone", async () => CURE.test(await shown("site", "show", "shop-1")));
    await shop.until("one of the machines waits", async () => {
      const statuses = await Promise.all([shop, copy].map(({ dataDir }) => fetchStatus(dataDir)));
      return statuses.some((status) => status?.hub?.problem?.includes("two machines") === true);
    });
    const status = await shown("fleet", "status");
    assert.match(status, CURE);
    assert.match(status, /^1 site: 1 unhealthy$/m);
    yield "a copy of the disk runs on a second machine";

    await shop.stop();
    await shop.deploy();
    await shop.until("the run waits for the site", async () =>
      /pos-2[^]*\bheld\b/.test(await shown("rollout", "status", "pos")),
    );
    assert.doesNotMatch(await shown("rollout", "status", "pos"), /completed/);
    yield "the real machine is away during a rollout";

    await copy.stop();
    await shop.skerry("site", "release", "shop-1", "--reason", "the copy is switched off");
    void shop.start();
    await shop.untilWorking();
    assert.doesNotMatch(await shown("site", "show", "shop-1"), /two machines/);
    yield "the copy is switched off, and the site is released";
  },
};
