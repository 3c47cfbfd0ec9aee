import { release } from "node:os";
import { expect, test } from "vitest";
import { useShop } from "./shop.ts";
import { eventually } from "./wait.ts";

const { node, fleet } = useShop();

test("the hub shows the node, its disk as the kubelet sees it, and the end of its certificates", async () => {
  const { node: stats } = JSON.parse(await node.kubectl("get", "--raw", "/api/v1/nodes/box/proxy/stats/summary"));
  const free = (100 * stats.fs.availableBytes) / stats.fs.capacityBytes;
  await eventually(async () => {
    const shown = (await fleet.skerry("site", "show", "s-1")).replaceAll(/\s+/g, " ");
    const [, from, to] = /node box, ready, disk (\d+) to (\d+) % free/.exec(shown) ?? [];
    expect([shown, Number(from) <= free && free <= Number(to)]).toEqual([shown, true]);
    expect(shown).toContain(`kernel ${release()}`);
    expect(shown).toMatch(/certificates the first Kubernetes certificate expires at 20/);
    expect(shown).not.toMatch(/warning|not shown/);
  });
});
