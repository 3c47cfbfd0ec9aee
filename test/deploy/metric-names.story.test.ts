import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { hubAnswer } from "./hub-answer.ts";

const ROOT = join(import.meta.dirname, "../..");
const read = (path: string) => readFileSync(join(ROOT, path), "utf8");

function metricsIn(text: string): string[] {
  return [...new Set(text.match(/\bskerry_hub_\w+/g))].toSorted();
}

test.each(["deploy/grafana.json", "deploy/alerts.yaml"])("the hub answers with each metric of %s", async (path) => {
  const answer = new Set(metricsIn(await hubAnswer()));
  const used = metricsIn(read(path));
  expect(used.length).toBeGreaterThan(10);
  expect(used.filter((name) => !answer.has(name))).toEqual([]);
});

test("docs/reference/monitoring-rules.md explains each metric, and no other", async () => {
  const names = [...(await hubAnswer()).matchAll(/^# TYPE skerry_hub_(\w+)/gm)].map(([, name = ""]) => name);
  const [, table = ""] = /## Metrics\n([\s\S]*?)\n## /.exec(read("docs/reference/monitoring-rules.md")) ?? [];
  const explained = [...table.matchAll(/^\| (`[^|]*`) \|/gm)].flatMap(([, cell = ""]) => cell.match(/\w+/g) ?? []);
  expect(explained.toSorted()).toEqual(names.toSorted());
});
