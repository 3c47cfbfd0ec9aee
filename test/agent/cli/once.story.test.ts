import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { type AttackedSite, attackedSite, v } from "../../attacks/site.ts";
import { configMap, signedBundle } from "../../support/fleet.ts";

/** Only the built program finds the script of its Git process. */
const program = join(import.meta.dirname, "../../../dist/skerry-agent.js");

function once(site: AttackedSite, within: string, flag = "--within") {
  return run(site, "once", flag, within);
}

function run(site: AttackedSite, ...args: string[]): Promise<{ code: number; out: string; err: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [program, ...args, "--config", site.config], (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), out, err }),
    );
  });
}

describe("once", () => {
  it("installs new versions where no agent runs, and then ends", async () => {
    const site = await attackedSite({ more: ["adopt: always"] });
    await site.stop();
    site.owner.publish(v(1));
    expect(await once(site, "60s")).toMatchObject({ code: 0, out: expect.stringMatching(/^Up to date and healthy\./) });
    expect(await site.greeting()).toBe("v1");
    site.owner.publish(v(2));
    expect((await once(site, "60s")).out).toContain("\npos 1.1.0: committed since");
    expect(await site.greeting()).toBe("v2");
  });

  it("lets a running agent check its sources", async () => {
    const site = await attackedSite({ poll: "1h", more: ["adopt: always"] });
    site.owner.publish(v(1));
    const { code, out } = await once(site, "60s");
    expect([code, out.includes("pos 1.0.0: committed")]).toEqual([0, true]);
  });

  it("takes the output formats of skerry, as the agent's other commands do", async () => {
    const site = await attackedSite({ more: ["adopt: always"] });
    site.owner.publish(v(1));
    expect((await run(site, "once", "-o", "yaml")).out).toMatch(/^bundles:\n {2}- bundle: pos$/m);
    expect((await run(site, "status", "-o", "wide")).out).toContain("\npos 1.0.0: committed since");
    expect((await run(site, "plan", "-o", "csv")).out).toMatch(/^bundle,.*\npos,.*\n$/);
    expect((await run(site, "doctor", "-o", "csv")).out).toMatch(/^check,isOk,message,fix\n/);
  });

  it("exits with 3 where updates are on hold, or no source can be read", async () => {
    const site = await attackedSite({ more: ["adopt: always"] });
    await site.stop();
    writeFileSync(join(site.dataDir, "hold"), "stock-taking\n");
    site.owner.publish(v(1));
    const held = await once(site, "6s");
    expect(held.out).toMatch(/\n {2}on hold +stock-taking \(file\)/);
    expect([held.code, await site.greeting()]).toEqual([3, null]);
    await site.git.stop();
    expect((await once(site, "2s", "--timeout")).code).toBe(3);
  });

  it("exits with 1 where an update failed", async () => {
    const site = await attackedSite({ more: ["adopt: always"] });
    const broken = { ...configMap("two"), kind: "Deployment", apiVersion: "apps/v1", spec: { nonsense: true } };
    await site.stop();
    site.owner.publish(signedBundle({ seq: 1 }, [configMap("till"), broken]));
    const { code, out } = await once(site, "60s");
    expect([code, out.split("\n")[0]]).toEqual([1, "pos 1.0.0 failed."]);
  });
});
