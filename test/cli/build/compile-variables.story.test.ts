import { expect, test } from "vitest";
import { compileVariables, type FieldType } from "../../../cli/build/compile-variables.ts";
import { readManifests } from "../../../cli/build/content/manifests.ts";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { VariableDeclaration } from "../../../shared/contract/documents/variable.ts";
import { type Json, type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { BUNDLE_LABEL } from "../../../shared/render/render.ts";
import { substitute } from "../../../shared/render/substitute.ts";
import { resolveVariables } from "../../../shared/render/variable-values.ts";
import { fc } from "../../support/property.ts";
import { substitute as substituteOf010 } from "../../support/substitute-0.1.0.ts";

const VARIABLES: Record<string, VariableDeclaration> = {
  REGION: { default: "north" },
  PORT: { type: "integer", default: 8080 },
  ODD: { default: "${REGION} $$" },
};

/** Types of the known fields of a Till. */
const TYPES: Record<string, string> = { "data.text": "string", "data.count": "integer", "data.port": "any" };
const typeOf: FieldType = (_apiVersion, _kind, path) => TYPES[path.join(".")];

/** Compiles an object with this data, and renders it with the agents of 0.1.0 and of today. */
function rendered(data: Json, variables = VARIABLES) {
  const object = { apiVersion: "example.com/v1", kind: "Till", metadata: { name: "till", namespace: "shop" }, data };
  return renderedFile("till.json", canonicalJson(object), variables);
}

function renderedFile(path: string, text: string, variables = VARIABLES) {
  const { files } = readManifests([{ path, text }]);
  const { files: written, warnings, harms, ...policy } = compileVariables(files, variables, [], typeOf);
  const values = resolveVariables("pos", policy.variables, { id: "s-1", labels: {}, values: {} }, {});
  const [file] = written;
  const parsed = JSON.parse(Buffer.from(file?.bytes ?? []).toString()) as KubeObject;
  const [old, now] = [substituteOf010, substitute].map((render) => {
    try {
      return objectAt({ of: render(parsed, values, BUNDLE_LABEL, "till.json") }, "of")["data"];
    } catch (error) {
      return String(error);
    }
  });
  return { old, now, policy, warnings, harms };
}

test.each<[string, Json]>([
  ["${REGION}", "north"],
  ["${PORT}", 8080],
  ["${PORT} ${REGION}", "8080 north"],
  ["${SOURCE:-/data}", "${SOURCE:-/data}"],
  ["${datasource}", "${datasource}"],
  ["replacement: ${1}:9100, ${REGION}", "replacement: ${1}:9100, north"],
  ["$${REGION}", "${REGION}"],
  ["$$${REGION}", "$${REGION}"],
  ["$$ ${", "$$ ${"],
  ["$${ ", "${ "],
  ["$${DATA:-$${HOME}/data}", "${DATA:-${HOME}/data}"],
  ["${DATA:-${HOME}/data}", "${DATA:-${HOME}/data}"],
  ["${DATA:-${REGION}/data}", "${DATA:-north/data}"],
  ["$$${DATA:-${REGION}}", "$${DATA:-north}"],
  ["${A:-${B:-${REGION}}} ${C:-$${PORT}}", "${A:-${B:-north}} ${C:-${PORT}}"],
  ["${ODD}", "${REGION} $$"],
  ["{{ $labels.region }} ${}", "{{ $labels.region }} ${}"],
  ["${constructor}", "${constructor}"],
])("%s is rendered as %j, also by agents of 0.1.0", (written, meant) => {
  const { old, now, policy } = rendered([written]);
  expect({ old, now }).toEqual({ old: [meant], now: [meant] });
  expect(policy.minAgent).toBeUndefined();
});

test("only declared variables are replaced, in any text", async () => {
  const piece = fc.constantFrom(
    "$",
    "{",
    "}",
    "${",
    "$${",
    "${REGION}",
    "${PORT}",
    "${HOME}",
    "REGION",
    ":-",
    "x",
    "\n",
  );
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 14 }), (pieces) => {
      const text = `>${pieces.join("")}`;
      const meant = text.replaceAll(/\$\$\{|\$\{(REGION|PORT)\}/g, (_, name?: string) =>
        name === undefined ? "${" : String(VARIABLES[name]?.default),
      );
      expect(rendered([text])).toMatchObject({ old: [meant], now: [meant] });
    }),
    { seed: 1, numRuns: 2000 },
  );
});

test("an added constant never has the name of a declared variable", () => {
  const { old, policy } = rendered("${X:-${DOLLAR}}", { DOLLAR: { default: "price" } });
  expect(old).toBe("${X:-price}");
  expect(policy.variables).toEqual({ DOLLAR: { default: "price" }, DOLLAR_: { default: "$", enum: ["$"] } });
});

test("a key with `${` stays as it is, and needs a newer agent", () => {
  const { old, now, policy } = rendered({ "${HOME}": "${REGION}" });
  expect(now).toEqual({ "${HOME}": "north" });
  expect(old).toContain("no variable may stand in a key");
  expect(policy.minAgent).toBe("0.2.0");
  expect(rendered({ "a-${REGION}": "x" }).now).toContain("a key cannot hold variables");
});

test.each([
  ["${REGION:=north}", "variables have no operators: write `${REGION}`, and set `default` of REGION under variables"],
  ["${region}", "you may mean `${REGION}`"],
  ["${ REGION }", "you may mean `${REGION}`"],
  ["${#REGION}", "variables have no operators"],
  ["${REGOIN}", "you may mean `${REGION}`"],
])("%s is refused, unless it is written with `$$`", (text, words) => {
  const { now, harms } = rendered([text]);
  expect(now).toEqual([text]);
  expect(harms).toMatchObject([{ kind: "unreplaced-variable", where: "till.json:1" }]);
  expect(`${harms[0]?.message}: ${harms[0]?.fix}`).toContain(words);
  expect(rendered([`$${text}`])).toMatchObject({ now: [text], warnings: [], harms: [] });
});

const STORE = { STORE: { default: "s-1" } };

test.each([
  'STORES="a b"\nping ${STORES}',
  "for store in a b; do ping ${store}; done",
  "read -r STROE && ping ${STROE}",
  "#!/bin/sh\nping ${STORES} ${STORE_2}",
  "for each in ${STORES}; do\n  ping $each\ndone",
  { "ping.sh": "ping ${STORES}" },
  { SCORE: "1", script: "echo ${SCORE}" },
])("a script may have its own variable with a similar name: %j", (data) => {
  expect(rendered(data, STORE)).toMatchObject({ now: data, harms: [] });
});

test.each([
  "https://${STORES}.example.com",
  "#!/bin/sh\nping ${STROE}",
  "STROE=${STROE}",
  { STROE: "${STROE}" },
  "STORE=a; echo ${STORE:-b}",
])("a slip is still refused: %j", (data) => {
  expect(rendered(data, STORE).harms).toMatchObject([{ kind: "unreplaced-variable" }]);
});

test("an accepted text hides no later slip in the same value", () => {
  const { harms } = rendered("${region} ${REGOIN}");
  expect(harms.map(({ details }) => details)).toEqual(["${region}", "${REGOIN}"]);
});

test.each(["${HOME}", "${1}", "${PORTAL_URL}", "${HOST}", "${SOURCE:-/data}", "${}"])("%s gives no warning", (text) => {
  expect(rendered([text])).toMatchObject({ now: [text], warnings: [], harms: [] });
});

test.each([
  ["in a text field", "text: ${PORT}", "8080"],
  ["in a number field, also with quotes", 'count: "${PORT}"', 8080],
  ["in a field of several types", 'port: "${PORT}"', 8080],
  ["with quotes in an unknown field", 'other: "${PORT}"', "8080"],
  ["without quotes in an unknown field", "other: ${PORT}", 8080],
])("a variable with a number %s", (_, line, meant) => {
  const text = `apiVersion: example.com/v1\nkind: Till\nmetadata: { name: till }\ndata:\n  ${line}\n`;
  const { old, now, policy } = renderedFile("till.yaml", text);
  expect(Object.values(now as object)).toEqual([meant]);
  expect(old).toEqual(now);
  expect(policy.minAgent).toBeUndefined();
});

test.each<[string, Json, string[]]>([
  [
    'other: "${PORT}"',
    "8080",
    ['write `${PORT}` without quotes, and not inside {} or []; for text, write `!!str "${PORT}"`'],
  ],
  ["other: ${PORT}", 8080, []],
  ['other: !!str "${PORT}"', "8080", []],
  ['other: "${REGION}"', "north", []],
  ['count: "${PORT}"', 8080, []],
  ['text: "${PORT}"', "8080", []],
  ["text: $${a:-${REGION}}", "${a:-north}", ["write `${...${REGION}}`; for the text, write `$${...$${REGION}}`"]],
  ["text: ${a:-${REGION}}", "${a:-north}", []],
  ["text: $${a:-$${REGION}}", "${a:-${REGION}}", []],
  ["text: $${a:-${HOME}} ${REGION}", "${a:-${HOME}} north", []],
])("%s is %j, with a warning if 0.1.0 read it in another way", (line, meant, hints) => {
  const text = `apiVersion: example.com/v1\nkind: Till\nmetadata: { name: till }\ndata:\n  ${line}\n`;
  const { now, warnings } = renderedFile("till.yaml", text);
  expect(Object.values(now as object)).toEqual([meant]);
  expect(warnings).toEqual(hints.map((hint) => expect.stringContaining(hint)));
});

test("a value in a JSON patch has the type of the patched field", () => {
  const target = "apiVersion: example.com/v1\nkind: Till\nmetadata: { name: till }\n";
  const operations = `[{ op: add, path: /data, value: { text: "\${PORT}" } }, { op: add, path: /data/count, value: "\${PORT}" }]`;
  const { files } = readManifests([{ path: "north.yaml", text: `${target}patch: ${operations}\n` }]);
  const patch = files[0]?.path ?? "";
  const written = compileVariables(files, VARIABLES, [{ sites: {}, patch, type: "json" }], typeOf);
  expect(written.files[0]?.object["patch"]).toMatchObject([
    { value: { text: "${PORT}${EMPTY}" } },
    { value: "${PORT}" },
  ]);
});

test("agents of today render published bundles like agents of 0.1.0", async () => {
  const piece = fc.constantFrom(
    "$",
    "{",
    "}",
    "${",
    "$${",
    "${REGION}",
    "${PORT}",
    "$${REGION}",
    "${ODD}",
    "${DOLLAR}",
    "x",
  );
  const values = new Map(Object.entries({ REGION: "north", PORT: 8080, ODD: "${REGION} $$", DOLLAR: "$" }));
  const outcome = (render: typeof substitute, data: Json) => {
    const object = { apiVersion: "example.com/v1", kind: "Till", metadata: { name: "till" }, data };
    try {
      return JSON.stringify(render(object, values, BUNDLE_LABEL, "till.json"));
    } catch {
      return null;
    }
  };
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 8 }), fc.array(piece, { maxLength: 3 }), (text, key) => {
      const data = { [`key-${key.join("")}`]: text.join("") };
      const before = outcome(substituteOf010, data);
      if (before !== null) expect(outcome(substitute, data)).toBe(before);
    }),
    { seed: 1, numRuns: 2000 },
  );
});

test("quotes around a variable count in an item of a List too", () => {
  const list =
    'apiVersion: example.com/v1\nkind: TillList\nitems:\n- metadata: { name: till }\n  data:\n    a: "${PORT}"\n    b: ${PORT}\n';
  expect(renderedFile("till.yaml", list).now).toEqual({ a: "8080", b: 8080 });
});
