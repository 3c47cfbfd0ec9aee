import { expect, it } from "vitest";
import { findingsIn } from "../../release/audit.ts";

const advisory = { title: "A crash by many headers", url: "https://example.com/GHSA-1", severity: "high" };

it("names the advisories of shipped packages, and not those of tools or of their copies", () => {
  const vulnerabilities = {
    ws: { via: [advisory], nodes: ["node_modules/ws", "node_modules/vitest/node_modules/ws"] },
    mqtt: { via: ["ws"], nodes: ["node_modules/mqtt"] },
    vitest: { via: [advisory, "ws"], nodes: ["node_modules/vitest"] },
  };
  expect(findingsIn(JSON.stringify({ vulnerabilities }), ["node_modules/mqtt", "node_modules/ws"])).toEqual([
    "node_modules/ws: A crash by many headers (high) https://example.com/GHSA-1",
  ]);
});

it("fails where the registry gave no answer", () => {
  expect(() => findingsIn('{"message":"503 Service Unavailable"}', [])).toThrow("503 Service Unavailable");
});
