import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { ImageLoop } from "../../../agent/features/images/image-loop.ts";
import { type ImageState, PRESENT } from "../../../agent/features/images/image-state.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { deployment, labSite } from "./lab-site.ts";

const DOWNLOADING: ImageState = { state: "downloading", message: "till:1 to node a" };
const DAY = 86_400_000;

async function siteWith(state: ImageState) {
  const images = { state };
  const imageLoop = { stateOf: () => images.state, want: () => {}, stop: async () => {} };
  const site = await labSite(undefined, { imageLoop });
  return { ...site, images, reaches: (wanted: string) => site.until(wanted, () => site.state() === wanted) };
}

test("an update waits for its images without a deadline, but a rollback does not wait", async () => {
  const site = await siteWith(PRESENT);
  site.assign(1, [deployment("till", "ready")]);
  await site.reaches("committed 1.0.0");
  site.images.state = DOWNLOADING;
  site.assign(2, [deployment("till", "stuck")]);
  await site.run();
  site.skip(DAY);
  expect((await site.run())?.waitingOn).toBe("downloading: till:1 to node a");
  expect(site.state()).toBe("committed 1.0.0");
  site.images.state = PRESENT;
  await site.reaches("verifying 1.1.0");
  site.images.state = DOWNLOADING;
  site.skip(DAY);
  await site.reaches("reverted 1.0.0");
});

test("the deadline of a first version that started without its images begins after the download", async () => {
  const site = await siteWith({ state: "unprotected", message: "the namespace does not exist" });
  site.assign(1, [deployment("till", "stuck")]);
  await site.reaches("verifying 1.0.0");
  site.images.state = DOWNLOADING;
  site.skip(DAY);
  await site.run();
  site.images.state = PRESENT;
  await site.run();
  expect(site.state()).toBe("verifying 1.0.0");
  site.skip(DAY);
  await site.reaches("failed 1.0.0");
});

test.each([
  ["one refusal of the API server", ["downloading", "unprotected", "downloading"], ["downloading"]],
  ["a lasting one", ["downloading", "unprotected", "unprotected"], ["downloading", "unprotected"]],
  ["one after the registry's refusal", ["refused", "unprotected", "unprotected"], ["refused"]],
] as const)("with %s, the states %j count as %j", async (_title, passes, expected) => {
  const clock = new FakeClock(0);
  const left: ImageState["state"][] = [...passes, "present"];
  const seen: unknown[] = [];
  const keeper = { sync: async () => new Map([["next", { state: left.shift() ?? "present", message: "" }]]) };
  const loop = new ImageLoop({ keeper, clock, log: quiet, onChange: () => seen.push(loop.stateOf("next")?.state) });
  loop.want([], []);
  while (left.length > 0) {
    clock.advance(DAY);
    await setImmediate();
  }
  await loop.stop();
  expect(seen).toEqual([...expected, "present"]);
});
