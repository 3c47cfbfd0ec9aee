import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { RepositoryMirror, withMirror } from "../../../hub/features/mirror/repository-mirror.ts";
import { directorySource } from "../../../shared/source/directory.ts";
import type { Source } from "../../../shared/source/source.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitFor } from "../../support/wait.ts";
import { HubLab, rollout } from "../engine/hub-lab.ts";

test("a new hub takes its sites while its mirror fills, and assigns only what they can download", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skerry-mirror-"));
  const lab = new HubLab();
  const [isFilling, mayEnd] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const { source } = lab.repository;
  const slowSource: Pick<Source, "manifest" | "blobs"> = {
    manifest: async (ref) => {
      isFilling.resolve();
      await mayEnd.promise;
      return source.manifest(ref);
    },
    blobs: (ref, wanted) => source.blobs(ref, wanted),
  };
  const mirror = new RepositoryMirror({ folder, source: slowSource, log: quiet });
  onTestFinished(async () => {
    mayEnd.resolve();
    await Promise.all([mirror.stop(), lab.end()]);
    rmSync(folder, { recursive: true });
  });
  const branches = async () => [...(await directorySource(folder).heads()).keys()];
  const assigned = () => lab.hub.read().members.filter((member) => "pos" in member.assigned).length;
  lab.throughMirror = (repository) => withMirror(repository, mirror);
  lab.addSite("s-1", { ring: "lab" });
  lab.publish(1);
  lab.deploy(rollout("1.0.0"));
  await lab.start();
  await isFilling.promise;

  expect(lab.hub.isKnownSite("s-1")).toBe(true);
  await lab.pass(10);
  expect(await branches()).toEqual(["trust"]);
  expect(assigned()).toBe(0);

  mayEnd.resolve();
  await waitFor(() => expect(lab.hub.read().runs).toHaveLength(1));
  expect(await branches()).toContain("bundles/pos");
  await lab.pass(3);
  expect(assigned()).toBe(1);
});
