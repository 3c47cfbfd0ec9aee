import { expect, test } from "vitest";
import type { WantedImages } from "../../../agent/features/images/image-keeper.ts";
import { type ImageState, PRESENT } from "../../../agent/features/images/image-state.ts";
import { assignedLoop } from "./assigned-loop.ts";
import { deployment, labSite } from "./lab-site.ts";

const DOWNLOADING: ImageState = { state: "downloading", message: "till:1 to node a" };

/** The site runs 1.0.0. The test says how far the download of any image is. */
async function shop() {
  const site = await labSite();
  const nodes: { images: ImageState; wanted: readonly WantedImages[] } = { images: PRESENT, wanted: [] };
  const intervals: number[] = [];
  const loop = assignedLoop(site, {
    imageLoop: {
      stateOf: () => nodes.images,
      want: (wanted) => {
        nodes.wanted = wanted;
      },
      stop: async () => {},
    },
    hubSession: { sendReport: async (_, ms) => void intervals.push(ms), wakeIn: () => null },
  });
  const v = (seq: number) => site.shelve(seq, [deployment("till", "ready")]);
  const commit = async (item: ReturnType<typeof v>) => {
    await loop.assign(item);
    await loop.until(() => expect(site.state()).toBe(`committed ${item.version}`));
  };
  const versions = (isNext: boolean) =>
    site.cache
      .versions()
      .filter(({ digest }) => nodes.wanted.some((each) => each.isNext === isNext && each.key.includes(digest)))
      .map(({ version }) => version);
  await commit(v(1));
  return { site, loop, nodes, intervals, v, commit, kept: () => versions(false), downloads: () => versions(true) };
}

test("the nodes keep the images for a rollback, until the bundle is removed", async () => {
  const { site, nodes, v, commit, kept, downloads } = await shop();
  await commit(v(2));
  expect([kept(), downloads()]).toEqual([["1.0.0", "1.1.0"], []]);
  await commit(site.shelve(3, [], { remove: true, images: [] }));
  expect(nodes.wanted.flatMap(({ workloads }) => workloads)).toEqual([]);
});

test("a download is reported, continues during a pause, and stops when its run has ended", async () => {
  const { loop, nodes, intervals, v, downloads } = await shop();
  nodes.images = DOWNLOADING;
  await loop.assign(v(2));
  expect(loop.report()?.images).toEqual([{ bundle: "pos", digest: v(2).digest.slice(0, 32), ...DOWNLOADING }]);
  expect(intervals.at(-1)).toBe(120_000);
  await loop.assign(v(1));
  expect(downloads()).toEqual(["1.1.0"]);
  await loop.assign({ ...v(2), ended: true });
  expect([downloads(), loop.report()?.images]).toEqual([[], undefined]);
});

test("an image that the registry refuses changes nothing, and causes one event", async () => {
  const { site, loop, nodes, v, downloads } = await shop();
  nodes.images = { state: "refused", message: "till:1 is not found" };
  await loop.assign(v(2));
  await loop.cycle();
  expect(loop.report()?.refused).toEqual([{ bundle: "pos", digest: v(2).digest.slice(0, 32), code: "image" }]);
  expect([site.state(), site.refusals()]).toEqual(["committed 1.0.0", ["image"]]);
  await loop.assign(v(1));
  expect([downloads(), loop.report()?.refused]).toEqual([[], undefined]);
});

test("a site says that it cannot keep the images of its running version", async () => {
  const { loop, nodes } = await shop();
  nodes.images = { state: "unprotected", message: "the agent may not create Pods" };
  await loop.cycle();
  expect(loop.report()?.images).toMatchObject([nodes.images]);
});

test("the images of all steps on a drive are downloaded at once", async () => {
  const { site, loop, nodes, v, downloads } = await shop();
  nodes.images = DOWNLOADING;
  site.cache.saveAdoption("pos", { id: "a", digest: v(3).digest, against: [1, 1], steps: [{ digest: v(2).digest }] });
  await loop.cycle();
  expect(downloads()).toEqual(["1.1.0", "1.2.0"]);
});

test("the images of an older version are downloaded only if the assignment allows a rollback", async () => {
  const { loop, nodes, v, commit, downloads } = await shop();
  await commit(v(2));
  nodes.images = DOWNLOADING;
  await loop.assign(v(1));
  expect(downloads()).toEqual([]);
  await loop.assign({ ...v(1), back: true });
  expect(downloads()).toEqual(["1.0.0"]);
});
