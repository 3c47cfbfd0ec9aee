import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { HEAD_NAMESPACE } from "../../shared/contract/documents/fleet-head.ts";
import { compressZstd } from "../../shared/files/zstd.ts";
import { mirrorPath } from "../../shared/source/mirror-layout.ts";
import { commitToMirror } from "../lab/mirror/folder.ts";
import { startStaticServer } from "../lab/mirror/server.ts";
import { keys, rootDocument, sign, signedFiles, signedSite } from "../support/fleet.ts";
import { waitFor } from "../support/wait.ts";
import { type AttackedSite, at, attackedSite, type Owner, ownerOf, untilRunning, v } from "./site.ts";

/** An attacker controls the mirror, which is the site's first source. Git is the second. */

let site: AttackedSite;
let folder: string;
let mirror: Owner;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "skerry-mirror-"));
  const server = await startStaticServer(folder);
  onTestFinished(async () => {
    await server.stop();
    rmSync(folder, { recursive: true });
  });
  const roles = { ...rootDocument().roles, head: { keys: ["root2"], threshold: 1 } };
  site = await attackedSite({
    sources: (git) => [`{ mirror: "${server.url}" }`, `{ git: "${git}/fleet.git" }`],
    root: { roles, head: { freshFor: "1h" } },
  });
  mirror = ownerOf((branch, files, subject, anew) => commitToMirror(folder, branch, files, subject, anew));
  mirror.root(1, site.root);
  mirror.record(signedSite());
});

it.each<[string, () => Uint8Array]>([
  ["a decompression bomb of 2 GB", () => zstdCompressSync(Buffer.alloc(2_000_000_000))],
  ["other content", () => compressZstd(Buffer.from("{}"))],
  ["no zstd", () => Buffer.from("<html>404</html>")],
])("sets the mirror aside when a file is %s, and uses the next source", async (_title, bytes) => {
  for (const owner of [mirror, site.owner]) owner.publish(v(1));
  const { files } = JSON.parse(Buffer.from(v(1).document.body).toString()) as { files: [{ sha256: string }] };
  writeFileSync(join(folder, mirrorPath.blob(files[0].sha256)), bytes());
  const before = process.memoryUsage().rss;
  await site.assign(v(1));
  await untilRunning(site, "v1");
  await waitFor(() => expect(site.events("source")[0]?.words).toContain("set aside"));
  expect((process.memoryUsage().rss - before) / 1e6).toBeLessThan(400);
});

it("reports a mirror that withholds versions, by the fleet head or by its age", async () => {
  const publishHead = (number: number, newest: number, createdAt: string) => {
    const head = { fleet: "shops", number, createdAt, root: 1, newest: { pos: [1, newest] } };
    const signed = sign(head, HEAD_NAMESPACE, { root2: keys.root2 });
    mirror.files("trust", { ...signedFiles("root/1.json", site.root), ...signedFiles("head.json", signed) });
  };
  const untilWithheld = (isWithheld: boolean, head?: number) =>
    waitFor(() => {
      const report = site.hub.reports.at(-1);
      expect(report?.withheld !== undefined).toBe(isWithheld);
      if (head !== undefined) expect(report?.head).toBe(head);
    });
  mirror.publish(v(1));
  publishHead(1, 1, at(-60_000));
  await site.assign(v(1));
  await untilRunning(site, "v1");
  await untilWithheld(false, 1);
  // The new head names version 2, which the mirror does not serve yet.
  publishHead(2, 2, at(-30_000));
  await untilWithheld(true, 2);
  mirror.publish(v(2));
  await untilWithheld(false);
  site.clock.ahead = 2 * 3_600_000;
  site.owner.publish(v(1));
  await site.assign(v(2), { expires: at(9 * 3_600_000) });
  await untilWithheld(true);
});
