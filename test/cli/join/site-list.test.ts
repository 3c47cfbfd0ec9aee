import { expect, test } from "vitest";
import { isRealSerial, readLabelList, readSiteList } from "../../../cli/join/site-list.ts";
import { allErrorsIn, formatError } from "../../../shared/errors.ts";

const read = (text: string) => readSiteList(text, "stores.csv");
function errorsOf(text: string): string[] {
  try {
    read(text);
  } catch (error) {
    return allErrorsIn(error).map(formatError);
  }
  return [];
}

test("a list is read as spreadsheets save it", () => {
  const expected = [
    {
      site: "s-1",
      serial: "PF-1",
      bundles: ["pos", "base-*"],
      groups: ["north"],
      labels: { region: "north" },
    },
    { site: "s-2", hostname: "till-2", bundles: ["pos"], groups: [], labels: {} },
  ];
  const commas = "site,serial,hostname,bundles,groups,region\ns-1,PF-1,,pos base-*,north,north\n\ns-2,,till-2,pos,,\n";
  const semicolons = commas.replaceAll(",", ";").replaceAll("\n", "\r\n").replace("pos base-*", "pos, base-*");
  const tabs = commas.replaceAll(",", "\t").replace("site", "Site").replace("pos base-*", '"pos; base-*"');
  expect(read(commas)).toEqual(expected);
  expect(read(`\u{feff}${semicolons}`)).toEqual(expected);
  expect(read(tabs)).toEqual(expected);
  expect(read(commas.replace("region\n", "region\r\n"))).toEqual(expected);
});

test("all errors of a list are reported at once, with their lines", () => {
  const text =
    "site,serial,bundles\nS 1,A-1,pos\ns-2,To be filled by O.E.M.,pos\ns-3,a-4,\ns-4,A-4,pos\ns-5,a-4,pos\ns-4,,pos\ns-6,4.20123E+11,Pos\n";
  expect(errorsOf(text)).toEqual([
    expect.stringMatching(/^schema: site "S 1" must be .* \(stores.csv:2\)$/),
    'schema: serial "To be filled by O.E.M." is the placeholder of a vendor: use the column hostname for this site (stores.csv:3)',
    "schema: bundles is empty: name one or more bundles, such as `pos base-*` (stores.csv:4)",
    'schema: serial "4.20123E+11" was shortened by a spreadsheet: format the column as text (stores.csv:8)',
    expect.stringMatching(/^schema: bundles "Pos" must be a bundle name/),
    "schema: site s-4 is also in line 5 (stores.csv:7)",
    "schema: serial a-4 is also in line 5 (stores.csv:6)",
  ]);
});

const HEADER = "site,hostname,bundles";
const ROW = "s-9,box-9,agent pos";
const SITE = { site: "s-9", hostname: "box-9", bundles: ["agent", "pos"], groups: [], labels: {} };

test.each([
  [`New shops; spring,,\n"site list\n\n${HEADER}\n${ROW}\n,,\n`, {}],
  ["sep=;\nsite;hostname;bundles\ns-9;box-9;agent pos\n", {}],
  [`Site ID,Host Name,Bundle\n${ROW},\n`, {}],
  [`${HEADER},id\n${ROW},17\n`, { labels: { id: "17" } }],
  [`${HEADER},Ring,storeType,label:Team\n${ROW},lab,a,b\n`, { labels: { ring: "lab", storeType: "a", Team: "b" } }],
  [`${HEADER},label:group\n${ROW},stores\n`, { labels: { group: "stores" } }],
  [`${HEADER},Time zone\n${ROW},Europe/Berlin\n`, { labels: { zone: "Europe.Berlin" } }],
  [`${HEADER},Latitude,lon\n${ROW},"54,32",-0.12\n`, { labels: { lat: "54.32", lon: "0.12W" } }],
  [`${HEADER},SerialNumber\n${ROW},"=""004711"""\n`, { serial: "004711" }],
  [`${HEADER},S/N\n${ROW},'004712\n`, { serial: "004712" }],
  [
    `${HEADER},Shop name,Address\n${ROW},Köln Süd,"Ring 1,\nKöln"\n`,
    { displayName: "Köln Süd", address: "Ring 1, Köln" },
  ],
])("%j is read as it is meant", (text, expected) => {
  expect(read(text)).toEqual([{ ...SITE, ...expected }]);
});

test("a column with the name of a label of the fleet stays that label", () => {
  const labels = { Ring: "lab", group: "stores", address: "10.0.0.1" };
  const text = `${HEADER},Ring,group,address\n${ROW},lab,stores,10.0.0.1\n`;
  expect(readSiteList(text, "stores.csv", new Set(Object.keys(labels)))).toEqual([{ ...SITE, labels }]);
});

test("a column that differs from a label of the fleet only in case is that label", () => {
  const text = "site,region,storeType,Shop name\ns-1,east,mall,Kiel\n";
  expect(readLabelList(text, "stores.csv", new Set(["Region", "storetype"]))).toEqual({
    list: new Map([["s-1", { Region: "east", storetype: "mall" }]]),
    unread: ["Shop name"],
  });
});

test.each([
  ["serial,region\na,b\n", "there is no column site"],
  ["Shops\nsite,serial\na,b\n", "there is no column bundles (stores.csv:2)"],
  ["site,bundles,Store type\na,b,c\n", "the column Store type cannot be a label: write a name such as store-type"],
  ["site,bundles,group\na,b,c\n", "the column group is ambiguous: name it groups, or label:group if it is a label"],
  ["site,bundles,serail\na,b,c\n", "the column serail is ambiguous: name it serial"],
  ["site,bundles,name\na,b,Kiel Hbf\n", "name the column displayName"],
  ["site,bundles,site\na,b,c\n", "there are two columns site"],
  ["site,bundles,Ring,ring\na,b,c,d\n", "there are two columns for the label ring"],
  ["Shops\n\nsite,bundles,serial\na,b,#N/A\n", "is a formula or its error: write the value itself (stores.csv:4)"],
  ["site,bundles\na,b,c\n", "the row has 3 cells and the header 2"],
  ["site,bundles,ring\na,b\n", "the row has 2 cells and the header 3"],
  ['site,bundles\na,"b\n', "not a valid CSV file"],
  ["site,bundles\n", "the list has no sites"],
  ["", "there is no column site"],
])("%j is refused", (text, message) => {
  expect(errorsOf(text).join()).toContain(message);
});

test("placeholders of vendors are no serial numbers", () => {
  const placeholders = [
    "To Be Filled By O.E.M.",
    "Default string",
    "System Serial Number",
    "None",
    "0000000",
    "123456789",
  ];
  expect(placeholders.filter(isRealSerial)).toEqual([]);
  expect(["PF3K0XYZ", "MJ0ABCDE", "10000000abcdef"].filter((serial) => !isRealSerial(serial))).toEqual([]);
});

test("of the web UI's export, only the labels are read", () => {
  const csv =
    "site,name,address,state,offline since,days offline,problems,pos,label region\ns-1,North,,rolled back,,,a b,1.0.0,north\n";
  const { list, unread } = readLabelList(csv, "sites.csv", new Set(["region", "state"]));
  expect([...list]).toEqual([["s-1", { region: "north" }]]);
  expect(unread).toContain("pos");
});

test("a million empty rows at the end are left out", () => {
  const csv = `site;region\r\ns-1;north\r\n${";\r\n".repeat(1_000_000)}`;
  expect([...readLabelList(csv, "sites.csv", new Set()).list]).toEqual([["s-1", { region: "north" }]]);
});

const VARIABLES = new Map([
  ["pos/TILLS", { type: "integer" as const }],
  ["pos/VAT", { type: "number" as const }],
  ["pos/OPEN", { type: "boolean" as const }],
  ["pos/CODE", {}],
]);
const readCell = (name: string, cell: string) =>
  readSiteList(`site;bundles;value:pos/${name}\ns-1;pos;${cell}\n`, "stores.csv", new Set(), VARIABLES)[0]?.values;

test.each([
  ["TILLS", "12", 12],
  ["VAT", "7.5", 7.5],
  ["OPEN", "TRUE", true],
  ["CODE", "24103", "24103"],
  ["CODE", "true", "true"],
  ["UNDECLARED", "7", 7],
])("the cell of %s is read by the type of its variable: %s", (name, cell, value) => {
  expect(readCell(name, cell)).toEqual({ pos: { [name]: value } });
});

test.each([
  ["TILLS", "1,200", "must be an integer"],
  ["TILLS", "1.200", "must be an integer"],
  ["VAT", "7,5", "must be a number"],
  ["VAT", "07. Mai", "must be a number"],
  ["OPEN", "yes", "must be true or false"],
  ["CODE", "1.23457E+15", "was shortened by a spreadsheet"],
  ["UNDECLARED", "7,5", "may be a number or a text"],
])("a cell of %s that a spreadsheet may have changed is refused: %s", (name, cell, reason) => {
  expect(() => readCell(name, cell)).toThrow(`value:pos/${name} "${cell}" ${reason}`);
});
