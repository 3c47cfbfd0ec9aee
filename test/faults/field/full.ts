import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { appendFileSync, cpSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { FieldStory } from "./play.ts";

const HUB = join(import.meta.dirname, "../../../dist/skerry-hub.js");
const execute = promisify(execFile);

/** While something is wrong, `skerry` names it. When it is over, all works without a person. */
export const full: FieldStory = {
  story: "full",
  whyNot: () => (process.getuid?.() === 0 ? null : "it needs root, to mount small disks"),
  async *play(shop, undo) {
    const [siteDisk, hubDisk] = [join(shop.dir, "disk"), join(shop.stage.dir, "hub")];
    const mount = async (folder: string): Promise<void> => {
      await execute("mount", ["-t", "tmpfs", "-o", "size=16m", "skerry", folder]);
      undo.add(() => execute("umount", ["--lazy", folder]).then(() => {}));
    };
    const shows = (command: string, text: RegExp): Promise<void> =>
      shop.until(`${command} shows ${text}`, async () => text.test(await shop.skerry(...command.split(" "))));
    const recover = async (): Promise<void> => {
      await shop.untilWorking();
      await shows("fleet status", /^[^✗]*1 site: 1 healthy[^✗]*$/);
    };
    await mount(siteDisk);
    await shop.stage.restartHub(async () => {
      cpSync(hubDisk, `${hubDisk}.copy`, { recursive: true });
      await mount(hubDisk);
      cpSync(`${hubDisk}.copy`, hubDisk, { recursive: true });
    });
    await shop.install();

    const siteIsFull = /✗ 1 site cannot write to its disk( \(for \d+ (s|min)\))?: shop-1/;
    fill(siteDisk);
    await shop.deploy();
    await shows("fleet status", siteIsFull);
    await shop.untilHealed("1.1.0");
    await shows("site ls -o wide", /shop-1 +unhealthy .*cannot write to its disk/);
    await shows("site show shop-1", /problem +cannot write to its disk/);
    yield "a site with a full disk heals drift, and the hub names the disk";

    await shop.stop();
    fill(siteDisk);
    void shop.start();
    await shop.untilHealed("1.1.0");
    await shows("fleet status", siteIsFull);
    yield "the agent starts on a full disk";

    rmSync(join(siteDisk, "fill"));
    await recover();
    yield "with room, the site gets the update";

    fill(hubDisk);
    await shop.deploy();
    await shows("fleet status", /✗ The hub cannot write to its database/s);
    rmSync(join(hubDisk, "fill"));
    await recover();
    yield "a hub with a full disk says so, and goes on with room";

    const mirror = join(hubDisk, "mirror");
    await shop.stage.restartHub(() => mount(mirror));
    await recover();
    fill(mirror);
    await shop.deploy();
    const mirrorIsFull = "the disk of the mirror is full; sites cannot download pos 1.4.0";
    const row = /\npos +1\.4\.0 +0 of 1 \(paused\)/.source;
    await shows("fleet status", new RegExp(`✗ The hub's mirror.*${mirrorIsFull}.*${row}`, "s"));
    assert.match((await shop.stage.skerry("doctor")).out, new RegExp(`wrong +hub +mirror: ${mirrorIsFull}`));
    const doctor = execute(process.execPath, [HUB, "doctor"], { cwd: shop.stage.dir });
    await assert.rejects(doctor, { code: 1, stdout: new RegExp(`wrong +mirror +${mirrorIsFull}`) });
    await shop.untilHealed("1.3.0");
    rmSync(join(mirror, "fill"));
    await recover();
    yield "a release waits while only the mirror's disk is full, and goes on with room";

    const repository = join(shop.stage.dir, "served/fleet.git");
    renameSync(repository, `${repository}.away`);
    await shop.stage.restartHub();
    await shows("fleet status", /✗ The hub cannot read the fleet repository/s);
    renameSync(`${repository}.away`, repository);
    await recover();
    yield "a hub that Git refuses says so";

    await shop.stage.restartHub(() => shop.kill());
    assert.match(await shop.skerry("site", "ls"), /shop-1 +offline .*has been offline/);
    yield "a site that died while the hub was down is offline";
  },
};

function fill(folder: string): void {
  assert.throws(() => appendFileSync(join(folder, "fill"), Buffer.alloc(17 * 1024 * 1024)), { code: "ENOSPC" });
}
