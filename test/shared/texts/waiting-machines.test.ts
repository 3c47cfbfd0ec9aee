import { expect, test } from "vitest";
import { joinAdvice, type WaitingMachine } from "../../../shared/texts/waiting-machines.ts";

const adviceFor = (site: string, batch: string | null): string =>
  joinAdvice([{ batch, statement: { site } } as WaitingMachine], (id) => id === "shop-1");

test.each([
  ["shop-4", null, 'skerry site accept shop-4 --words "EIGHT WORDS" --from sites.csv'],
  ["shop-1", null, 'skerry site replace shop-1 --words "EIGHT WORDS"'],
  ["shop-4", "spring", "skerry site accept --batch spring"],
  ["shop-1", "spring", "skerry site replace shop-1"],
])("a machine for %s with the batch %s is let in with: %s", (site, batch, command) => {
  const advice = adviceFor(site, batch);
  expect(advice).toContain(`\`${command}\``);
  expect(advice.includes("shows eight words")).toBe(batch === null);
  expect(advice.includes("the columns `site` and `bundles`")).toBe(command.includes("--from"));
});
