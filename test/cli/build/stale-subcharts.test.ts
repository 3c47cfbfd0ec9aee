import { expect, test } from "vitest";
import { staleSubcharts } from "../../../cli/build/content/stale-subcharts.ts";

const needs = (version: string, repository = "https://charts.example"): string =>
  JSON.stringify({ dependencies: [{ name: "db", version, repository }] });

function staleFiles(committed: string, declarations: Record<string, string>): (string | undefined)[] {
  const files = new Map(Object.entries(declarations).map(([name, text]) => [`web/${name}`, text]));
  files.set(`web/charts/db-${committed}.tgz/Chart.yaml`, `name: db\nversion: ${committed}\n`);
  return staleSubcharts(files, "web").map(({ where }) => where);
}

test.each<[string, Record<string, string>, string]>([
  ["1.0.0", { "Chart.yaml": needs("2.0.0"), "Chart.lock": needs("2.0.0") }, "web/Chart.yaml"],
  ["1.0.0", { "Chart.yaml": needs("1.x.x"), "Chart.lock": needs("1.2.0") }, "web/Chart.lock"],
  ["3.0.0", { "Chart.yaml": needs(">=1.0.0, <2.0.0") }, "web/Chart.yaml"],
  ["1.0.0", { "requirements.yaml": needs("~1.1.0") }, "web/requirements.yaml"],
])("the subchart %s is stale for %j", (committed, declarations, file) => {
  expect(staleFiles(committed, declarations)).toEqual([file]);
});

test.each([
  ["1.2.0", needs("1.x.x")],
  ["v1.2.0", needs("1.2.0")],
  ["1.2.0+up3", needs("v1.2.0+up3")],
  ["1.2.0-rc.1", needs("^1.0.0-0")],
  ["1.2.0", needs("*")],
  ["1.2.0", needs("0.1.0", "")],
])("the subchart %s is accepted for %s", (committed, declaration) => {
  expect(staleFiles(committed, { "Chart.yaml": declaration })).toEqual([]);
});
