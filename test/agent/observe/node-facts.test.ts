import { expect, it } from "vitest";
import { withNodes } from "../../../agent/observe/node-facts.ts";

it("a report lists the nodes with the worst problems first", () => {
  const node = { kubernetes: "v1.34.3", os: "Debian", kernel: "6.1", architecture: "amd64" };
  const { nodes } = withNodes({}, [
    { ...node, name: "a" },
    { ...node, name: "b", diskFree: 0 },
    { ...node, name: "c", pressure: ["MemoryPressure"] },
    { ...node, name: "d", notReadySince: "2026-11-02T08:00:00Z" },
  ]);
  expect(nodes.map(({ name }) => name)).toEqual(["d", "c", "b", "a"]);
});
