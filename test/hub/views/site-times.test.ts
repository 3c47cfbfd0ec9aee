import { expect, test } from "vitest";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { ShopLab } from "./shop-lab.ts";

test("a finding says since when a bundle is unhealthy, also after a restart of the hub", async () => {
  const lab = await ShopLab.running();
  const site = lab.site("s-2");
  const since = (): string | undefined => lab.row("s-2")?.findings?.find(({ cause }) => cause === "unhealthy")?.since;
  const fallSick = async (): Promise<string> => {
    site.sick.add("1.0.0");
    await site.report();
    await lab.settle();
    return formatTimestamp(lab.clock.now());
  };
  const first = await fallSick();
  await lab.pass(120);
  await lab.kill();
  await lab.start();
  await site.report();
  await lab.pass(5);
  expect(since()).toBe(first);

  site.sick.clear();
  await site.report();
  await lab.pass(60);
  expect(since()).toBeUndefined();
  const second = await fallSick();
  expect(since()).toBe(second);
});
