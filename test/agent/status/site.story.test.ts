import { execFile, spawnSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { socketPath } from "../../../agent/status/client.ts";
import type { Status } from "../../../agent/status/status.ts";
import { type AttackedSite, attackedSite, runningSite, until, v } from "../../attacks/site.ts";
import { skipUnless } from "../../support/skip-unless.ts";

/** The built program starts five times as fast. */
const program = join(import.meta.dirname, "../../../dist/skerry-agent.js");
const MAY_MOUNT = spawnSync("unshare", ["--mount", "true"]).status === 0;

function skerryAgent(site: AttackedSite, ...args: string[]): Promise<{ code: number; out: string; err: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [program, ...args, "--config", site.config], (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), out, err }),
    );
  });
}

function pageOf(site: AttackedSite): string {
  const line = site.logged.find((entry) => entry.includes("serving the site status") && entry.includes("port"));
  const port = /"port":(\d+)/.exec(line ?? "")?.[1];
  return `http://127.0.0.1:${port}`;
}

describe("a person at a site", () => {
  it("sees the status on the page and in the terminal, also when the agent is stopped", async () => {
    const site = await runningSite();
    const status = (await (await fetch(`${pageOf(site)}/status.json`)).json()) as Status;
    expect(status).toMatchObject({
      site: "s-1",
      root: 1,
      record: 1,
      assignment: [1, 1],
      hub: { connected: true },
      bundles: [{ bundle: "pos", version: "1.0.0", state: "committed", objects: { total: 1, healthy: 1 } }],
    });
    expect(status.hub?.heardAt).not.toBeNull();
    const shown = await skerryAgent(site, "status");
    expect([shown.code, shown.out.split("\n")[0], shown.err]).toEqual([0, "Up to date and healthy.", ""]);
    const metrics = await (await fetch(`${pageOf(site)}/metrics`)).text();
    expect(metrics).toMatch(/skerry_agent_kube_requests_total\{verb="apply"\} [1-9]/);
    expect(metrics).toContain('skerry_agent_bundles{state="committed"} 1');
    await site.stop();
    const stored = await skerryAgent(site, "status", "-o", "json");
    expect(stored.code).toBe(3);
    expect(JSON.parse(stored.out)).toMatchObject({
      running: null,
      bundles: [{ bundle: "pos", version: "1.0.0", state: "committed", objects: null, committed: "1.0.0" }],
    });
  });

  it(
    "sees that the agent runs on a read-only disk, where it has no socket",
    skipUnless(MAY_MOUNT, "only root may mount a disk"),
    async () => {
      const site = await runningSite();
      const [config, data] = [`${site.config}.copy`, join(dirname(site.config), "data")];
      writeFileSync(config, readFileSync(site.config, "utf8").replace("127.0.0.1:0", new URL(pageOf(site)).host));
      rmSync(socketPath(data));
      const script = `mount --bind -o ro ${data} ${data} && ${process.execPath} ${program} status --config ${config}`;
      const { stdout } = await promisify(execFile)("unshare", ["--mount", "sh", "-c", script]);
      expect(stdout).toMatch(/^Up to date and healthy/);
    },
  );

  it("holds updates by the page, sees why none starts, and releases them", async () => {
    const site = await runningSite();
    const press = (verb: string, form: Record<string, string>) =>
      fetch(`${pageOf(site)}/${verb}`, {
        method: "POST",
        headers: { origin: pageOf(site) },
        body: new URLSearchParams(form),
        redirect: "manual",
      });
    expect((await press("hold", { reason: "stock-taking", for: "2h" })).status).toBe(303);
    site.owner.publish(v(2));
    await site.assign(v(2));
    const output = await until(
      async () => (await skerryAgent(site, "status")).out,
      (out) => out.includes("on hold: stock-taking (page)"),
      "it does not say why nothing starts",
    );
    expect(output).toMatch(/^Healthy, but updates are on hold\.\n/);
    expect(output).toMatch(/\n {2}desired +1\.1\.0\n {2}waiting +updates are on hold: stock-taking \(page\)\n/);
    expect((await press("release", {})).status).toBe(303);
    await until(
      () => site.greeting(),
      (greeting) => greeting === "v2",
      "v2 does not run",
    );
  });

  it("sees that the desired version was refused, and why", async () => {
    const site = await runningSite();
    const twin = v(1, { version: "1.0.1" });
    site.owner.publish(twin);
    await site.assign(twin);
    const waiting = await until(
      async () => ((await (await fetch(`${pageOf(site)}/status.json`)).json()) as Status).bundles[0]?.waitingOn ?? "",
      (text) => text.includes("refused"),
      "it does not name the refusal",
    );
    expect(waiting).toMatch(/^it was refused \(equivocation\): ./);
  });

  it("gets an exit code for a wrong command", async () => {
    const site = await attackedSite();
    const codes = await Promise.all([
      skerryAgent(site, "hold", "--for", "soon"),
      skerryAgent(site, "status", "-o", "xml"),
      skerryAgent({ ...site, config: "/nowhere.yaml" }, "status"),
    ]);
    expect(codes.map(({ code }) => code)).toEqual([2, 2, 1]);
  });
});
