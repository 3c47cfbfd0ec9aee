import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { imagesFinding } from "../../../agent/cli/doctor-images.ts";
import { downloadImage } from "../../../agent/features/images/download-image.ts";
import { ImageStore } from "../../../agent/features/images/image-store.ts";
import { fileChunks } from "../../../shared/source/directory.ts";
import { imageOf, noise, writeBlobs } from "../../support/oci-image.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

it("names a node that does not ask the agent, and damaged files", async () => {
  const folder = dirname(temporaryFile("unused"));
  const [image, store] = [imageOf([noise("app", 999)]), new ImageStore(join(folder, "site"))];
  writeBlobs(folder, image);
  await downloadImage(
    { digest: image.digest, platform: "linux/amd64", repository: "till" },
    {
      store,
      open: (path, most) => fileChunks(folder, path, most),
      freeSpace: () => 1e9,
      onProgress() {},
      onBadDelta() {},
    },
  );
  const box = { name: "box", asksAgent: true };
  const site = { nodes: [box], sources: [{ mirror: "hub" }], states: [], store };
  expect(await imagesFinding(site)).toMatchObject({ isOk: true, message: "1 stored for node box, 1 MB, all verified" });

  const notAsking = { isOk: false, message: "node b does not ask the agent for images" };
  expect(await imagesFinding({ ...site, nodes: [box, { name: "b", asksAgent: false }] })).toMatchObject(notAsking);
  const bypass = { state: "downloading", message: notAsking.message, needsSetUp: true } as const;
  expect(await imagesFinding({ ...site, states: [bypass] })).toMatchObject(notAsking);
  const others = ["b", "c"].map((name) => ({ name, asksAgent: false }));
  expect(await imagesFinding({ ...site, nodes: [box, ...others] })).toMatchObject({
    isOk: false,
    message: "nodes b, c do not ask the agent for images",
  });
  const cure = expect.stringContaining("install --images");
  const notSetUp = { ...site, nodes: others };
  expect(await imagesFinding(notSetUp)).toMatchObject({ isOk: true, message: cure });
  const slow = { state: "downloading", message: "till:2 to node b" } as const;
  expect(await imagesFinding({ ...notSetUp, states: [slow] })).toMatchObject({ isOk: true });
  const states = [{ ...slow, lacksRegistry: true } as const];
  expect(await imagesFinding({ ...notSetUp, states })).toMatchObject({ isOk: false, fix: cure });
  writeFileSync(store.blobFile(image.digest), "damaged");
  expect(await imagesFinding(site)).toMatchObject({ isOk: false, message: "files are missing or damaged: 1" });
});
