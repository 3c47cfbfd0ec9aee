import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { writeInGroups } from "../../../cli/sign/signed-files.ts";

test("more files than one group holds are each written once", async () => {
  const files = Array.from({ length: 150 }, (_, index) => index);
  const written: number[] = [];
  await writeInGroups(files, async (file) => written.push(await setImmediate(file)));
  expect(written).toEqual(files);
});
