import { ProgressMap } from "../../hub/rollout/model/progress-map.ts";
import { DOWNLOADING } from "../../shared/contract/documents/rollout.ts";
import type { ReportedImages } from "../../shared/contract/messages/report.ts";
import type { Check } from "./check.ts";
import { rolling, short } from "./scenes.ts";

const IMAGES: ReadonlyMap<string, Pick<ReportedImages, "state" | "message">> = new Map([
  ["s-0008", { state: "downloading", message: "registry.example.com/till:1.2.0@sha256:1c2ef450 to node box" }],
  ["s-0001", { state: "unprotected", message: "the agent lacks a right: run `skerry-agent install` at the site" }],
]);

export const IMAGES_CHECK: Check = {
  what: "a site that downloads images, or cannot keep them, is shown with the reason",
  run: async (stage) => {
    const scene = rolling(Date.now());
    for (const { id, site } of scene.members) {
      const images = IMAGES.get(id);
      if (images !== undefined && site.report !== null)
        site.report.body.images = [{ bundle: "pos", digest: short(2), ...images }];
    }
    for (const { run } of scene.runs) {
      run.sites = ProgressMap.of(
        [...run.sites].map(([id, site]) => [id, site.outcome === "notified" ? { ...site, code: DOWNLOADING } : site]),
      );
    }
    stage.hub.show(scene);
    for (const [name, path, text] of [
      ["run", "rollouts/pos", /^downloading$/],
      ["downloading", "sites/s-0008", /downloads the images of 1.2.0: registry/],
      ["unprotected", "sites/s-0001", /not kept for a rollback: the agent lacks a right/],
    ] as const) {
      const page = await stage.open({}, path);
      await page.getByText(text).waitFor();
      await stage.shot(page, `images-${name}`);
    }
  },
};
