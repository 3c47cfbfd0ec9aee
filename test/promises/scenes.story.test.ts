import { expect, it } from "vitest";
import { promises } from "./run-in-child.ts";
import { RELEASED_SCENES } from "./scenes.ts";

it.each(RELEASED_SCENES)("no two actions break a promise in the scene %s", { timeout: 1_200_000 }, async (scene) => {
  expect(await promises("--scene", scene, "--depth", "2", "--rare", "0")).toMatch(
    /\n\d{3,} passed, 0 failed, 0 skipped\n$/,
  );
});
