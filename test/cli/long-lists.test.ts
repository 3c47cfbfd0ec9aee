/** Each list here is longer than a page of the command, and than one read of the hub. */
import { expect, onTestFinished, test } from "vitest";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { noJournal } from "../../shared/ports.ts";
import { auditEntry } from "../contract/store/samples.ts";
import { ShopLab } from "../hub/views/shop-lab.ts";
import { writerOf } from "../support/writer.ts";
import { operator } from "./daily-fleet.ts";

const range = (first: number, length: number): number[] => Array.from({ length }, (_, index) => first + index);

test("`fleet events` lists each event once and in order, also behind many newer events", async () => {
  const lab = await ShopLab.open();
  for (const id of ["s-1", "s-2"]) {
    const at = formatTimestamp(lab.clock.now());
    for (let first = 1; first < 1_100; first += 100)
      await lab.site(id).event(...range(first, 100).map((number) => ({ kind: "started" as const, at, number })));
    lab.clock.advance(3_600_000);
  }
  const { skerry, end } = await operator(lab);
  onTestFinished(end);
  const listed = async (...args: string[]): Promise<string[]> => {
    const { out } = await skerry("fleet", "events", "--since", "2d", ...args, "-o", "json");
    const events = JSON.parse(out.join("")) as { site: string; number: number }[];
    return events.flatMap(({ site, number }) => (site === "" ? [] : `${site} ${number}`));
  };
  const eventsOf = (site: string): string[] => range(1, 1_100).map((number) => `${site} ${number}`);
  expect(await listed()).toEqual([...eventsOf("s-1"), ...eventsOf("s-2")]);
  expect(await listed("--until", "90m")).toEqual(eventsOf("s-1"));
  expect(await listed("--site", "s-2")).toEqual(eventsOf("s-2"));
});

test("the export and the check of the audit log include all its pages", async () => {
  const lab = await ShopLab.open();
  const reasons = range(1, 2_100).map((number) => `reason ${number}`);
  await lab.kill();
  const store = await lab.openStore(noJournal);
  await (await writerOf(store)).commit("audit", { audit: reasons.map(auditEntry) });
  await store.close();
  await lab.start();
  const { skerry, end } = await operator(lab);
  onTestFinished(end);
  const { out, err } = await skerry("audit", "export");
  expect([err, out.flatMap((line) => /reason \d+/.exec(line)?.[0] ?? [])]).toEqual([[], reasons]);
  expect((await skerry("audit", "verify")).out.join()).toContain(`${out.length} rows, none changed or missing`);
});
