import { expect, test } from "vitest";
import { useShop } from "./shop.ts";

const shop = useShop({ nodes: 3, quickEviction: true });

test("each node runs containerd 2, and the agent starts at the second", async () => {
  expect((await shop.node.api("/api/v1/nodes")).match(/containerd:\/\/2\./g)).toHaveLength(3);
  expect(await shop.pods("app=skerry-agent", "skerry-system")).toMatchObject([{ spec: { nodeName: "box2" } }]);
  expect(await shop.box(3).kubectl("logs", "--namespace=skerry-system", "--selector=app=skerry-agent")).not.toBe("");
});
