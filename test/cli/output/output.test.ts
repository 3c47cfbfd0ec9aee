import { parse } from "csv-parse/sync";
import displayWidth from "fast-string-width";
import { expect, test } from "vitest";
import { parse as parseYaml } from "yaml";
import { formatDetails, formatTable } from "../../../cli/output/table.ts";
import { formatCsv } from "../../../shared/format-csv.ts";
import { dataFormat } from "../../../shared/output/formats.ts";
import { plainJson, plainText } from "../../../shared/plain-text.ts";
import { anyCharacter, fc } from "../../support/property.ts";

const HOSTILE = "ok\u001b]0;owned\u0007\u009b2J\u202egnp\r\nroot";
const row = fc.array(fc.string({ unit: anyCharacter, maxLength: 20 }), { minLength: 3, maxLength: 3 });
const rows = fc.array(row, { minLength: 1, maxLength: 6 });

test("no text controls the terminal", () => {
  expect(plainText(HOSTILE)).toBe("ok ]0;owned  2J gnp  root");
  const json = plainJson(JSON.stringify({ words: HOSTILE }));
  expect(json).not.toMatch(/[\p{Cc}\u202e]/u);
  expect(JSON.parse(json)).toEqual({ words: HOSTILE });
  expect(formatDetails([["a\u061cb\u001b", HOSTILE]])).toEqual(["a b   ok ]0;owned  2J gnp  root"]);
});

test("a table fits into a terminal, and the names of its rows stay whole", async () => {
  await fc.assert(
    fc.property(rows, fc.integer({ min: 60, max: 120 }), (cells, columns) => {
      for (const line of formatTable(cells, { columns, hasColour: false })) {
        expect(displayWidth(line)).toBeLessThanOrEqual(columns);
        expect(line).not.toMatch(/\p{Cc}/u);
      }
    }),
  );
  const long = [
    ["SITE", "WHY"],
    ["s-0017", "the image of shop/till cannot be pulled"],
  ];
  expect(formatTable(long, { columns: 30, hasColour: false })).toEqual([
    "SITE    WHY",
    "s-0017  the image of shop/til…",
  ]);
  expect(formatTable(long)[1]).toBe("s-0017  the image of shop/till cannot be pulled");
});

test("colours are for terminals, and do not move a column", () => {
  const cells = [[{ text: "failed", tone: "bad" as const }, "s-2"]];
  expect(formatTable(cells)).toEqual(["failed  s-2"]);
  expect(formatTable(cells, { columns: 80, hasColour: false })).toEqual(["failed  s-2"]);
  expect(formatTable(cells, { columns: 80, hasColour: true })).toEqual(["\u001b[31mfailed\u001b[39m  s-2"]);
});

test("a long text continues below its first line", () => {
  const details = [["why not", "waits for wave rest of pos-3"]];
  expect(formatDetails(details, { columns: 26, hasColour: false })).toEqual([
    "why not  waits for wave",
    "         rest of pos-3",
  ]);
  expect(formatDetails(details)).toEqual(["why not  waits for wave rest of pos-3"]);
});

test("wide characters take two columns, and accents none", () => {
  expect(["s-1", "東京", "Zu\u0308rich", "✅"].map((text) => displayWidth(text))).toEqual([3, 4, 6, 2]);
});

test("CSV holds every text, and no formula", async () => {
  expect(
    formatCsv([
      ["site", "note"],
      ["s-1", '=HYPERLINK("http://evil")'],
      ["s-2", "a, b"],
    ]),
  ).toEqual(["site,note", `s-1,"'=HYPERLINK(""http://evil"")"`, 's-2,"a, b"']);
  expect(formatCsv([["s-1", "Main St 1;=1+1;x"]])).toEqual([`s-1,"Main St 1;'=1+1;x"`]);
  await fc.assert(
    fc.property(rows, (cells) => {
      const text = formatCsv(cells).join("\r\n");
      const read: string[][] = parse(text, { skipEmptyLines: false, relaxColumnCount: false });
      expect(read.map((line) => line.map((cell) => cell.replace(/^'/, "")))).toEqual(
        cells.map((line) => line.map((cell) => plainText(cell).replace(/^'/, ""))),
      );
      for (const cell of read.flat()) expect(cell).not.toMatch(/^\s*[=+\-@]/);
    }),
  );
});

test("records in CSV share one header, and in YAML each is a document", async () => {
  const [first, second] = [
    { site: "s-1", labels: { ring: "lab" } },
    { site: "=s-2", labels: null },
  ];
  const csv = await dataFormat("csv");
  expect([...csv.record(first), ...csv.record(second)]).toEqual(["site,labels", 's-1,"{""ring"":""lab""}"', "'=s-2,"]);
  expect((await dataFormat("yaml")).record(first)).toEqual(["---", "site: s-1", "labels:", "  ring: lab"]);
});

test("CSV loses no field that only a later record has", async () => {
  const csv = await dataFormat("csv");
  const lines = [{ words: "no run yet" }, { state: "running" }, { state: "completed" }].flatMap(csv.record);
  expect(lines).toEqual(["words", "no run yet", "words,state", ",running", ",completed"]);
});

test.each(["1.1", "1.2"] as const)("YAML %s reads back each text, and none controls the terminal", async (version) => {
  const { data } = await dataFormat("yaml");
  const check = (text: string) => {
    const lines = data({ text });
    expect(lines.map(plainText)).toEqual(lines);
    expect(parseYaml(`${lines.join("\n")}\n`, { version })).toEqual({ text });
  };
  for (const text of ["no", "1:30", "0644", "0o7", "2026-01-01", "all:\n\tmake\n", "a\n\n", "a\nb ", HOSTILE])
    check(text);
  const unit = fc.oneof(anyCharacter, fc.constantFrom(..." \t\n\r#:-'\"\\\u0085\u2028"));
  await fc.assert(fc.property(fc.string({ unit }), check));
});
