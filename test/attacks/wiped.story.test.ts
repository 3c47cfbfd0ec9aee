import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { keys, line, signedSite } from "../support/fleet.ts";
import { waitFor, waitUntil } from "../support/wait.ts";
import { type AttackedSite, runningSite, untilCommitted, v } from "./site.ts";

/** The backup of marks and keys in the cluster, and a data folder that was lost. */

const BACKUP = "/api/v1/namespaces/skerry-system/secrets/skerry-site";

function reportKey({ dataDir }: AttackedSite): string | null {
  const file = join(dataDir, "report.key");
  return existsSync(file) ? formatPublicKey(parsePrivateKey(readFileSync(file, "utf8")).public) : null;
}

async function untilBackedUp(site: AttackedSite, seq: number): Promise<void> {
  await waitFor(async () => {
    const data = (await site.kube("GET", BACKUP)).body["data"] as Record<string, string> | undefined;
    expect(Buffer.from(data?.["marks.json"] ?? "", "base64").toString()).toContain(`"pair":[1,${seq}]`);
  });
}

it("writes the backup again when somebody deletes it", async () => {
  const site = await runningSite();
  await untilBackedUp(site, 1);
  await site.kube("DELETE", BACKUP);
  await untilBackedUp(site, 1);
});

it("waits for the API server before it makes a new key in an empty data folder", async () => {
  const site = await runningSite();
  await untilBackedUp(site, 1);
  await site.wipeDisk();
  site.cluster.faults.set({ unavailable: "all" });
  const starting = site.start();
  await waitUntil(() => existsSync(site.dataDir));
  expect(reportKey(site)).toBeNull();
  site.cluster.faults.clear();
  await starting;
  expect(reportKey(site)).toBe(line(keys.report));
  await untilCommitted(site, v(1));
});

it("without data folder and backup, runs nothing until a record has its new key, and nothing below the record's floors", async () => {
  const site = await runningSite(3);
  await untilBackedUp(site, 3);
  await site.wipeDisk();
  await site.kube("DELETE", BACKUP);
  await site.assign(v(1));
  await site.start();
  const newKey = reportKey(site) ?? "";
  expect(newKey).not.toBe(line(keys.report));
  site.owner.record(signedSite({ number: 2, reportKeys: [newKey], floors: { pos: [1, 3] } }));
  await site.assign(v(1), { record: 2 });
  site.owner.publish(v(4));
  await site.assign(v(4), { record: 2 });
  const greetings = new Set<string | null>();
  await waitUntil(async () => {
    const greeting = await site.greeting();
    greetings.add(greeting);
    return greeting === "v4";
  });
  expect([...greetings]).not.toContain("v1");
});
