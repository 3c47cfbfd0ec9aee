import { describe, expect, it } from "vitest";
import { formatYamlWarning, readManifests } from "../../../cli/build/content/manifests.ts";
import { parseToolOutput } from "../../../cli/build/content/tool-output.ts";
import { formatError } from "../../../shared/errors.ts";

const parse = (text: string) => readManifests([{ path: "m.yaml", text }]);
const named = (name: string) => `{ apiVersion: v1, kind: ConfigMap, metadata: { name: ${name} } }`;

function refusal(text: string): string {
  return parse(text).faults.map(formatError).join("\n");
}

it("an error does not hide others", () => {
  const broken = `kind: List\nitems: x\n---\njust: text\n---\n${named("a")}\n`;
  const { files, faults } = readManifests([
    { path: "a.yaml", text: "a: [\n" },
    { path: "b.yaml", text: broken },
  ]);
  expect(faults.map(({ where }) => where)).toEqual(["a.yaml:2", "b.yaml:2", "b.yaml:4"]);
  expect(files.map(({ object }) => object.metadata.name)).toEqual(["a"]);
});

it("values are read as by kubectl, with a warning if YAML 1.2 differs", () => {
  const { files, warnings } = parse(
    "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  mode: 0644\n  on: x\n  port: '080'\n",
  );
  expect(files.map(({ object }) => object["data"])).toEqual([{ mode: 420, true: "x", port: "080" }]);
  expect(warnings.map(formatYamlWarning)).toEqual([
    "m.yaml:6: `0644` means the number 420, as for kubectl, but the number 644 in YAML 1.2; put it in quotes if it is text",
    'm.yaml:7: `on` means the key "true", as for kubectl, but the key "on" in YAML 1.2; put it in quotes if it is text',
  ]);
});

it("a warning about the output of a tool has no line, because nobody sees that output", () => {
  const documents = [{ path: "chart/a.yaml", text: named("a, labels: { on: x }") }];
  expect(parseToolOutput({ documents, warnings: [] }, "chart").warnings).toEqual([
    expect.stringMatching(/^chart\/a\.yaml: `on` means the key "true"/),
  ]);
});

describe("lists", () => {
  it("become one file per item", () => {
    const { files } = parse(
      `apiVersion: v1\nkind: List\nitems:\n  - ${named("a")}\n  - ${named("b")}\n---\n${named("c")}\n`,
    );
    expect(files.map(({ path, where }) => [path, where("/metadata/name")])).toEqual([
      ["00-configmap-a.json", "m.yaml:4"],
      ["01-configmap-b.json", "m.yaml:5"],
      ["02-configmap-c.json", "m.yaml:7"],
    ]);
  });

  it("of a kind set the kind of their items", () => {
    const { files } = parse("apiVersion: v1\nkind: ConfigMapList\nitems:\n  - metadata: { name: a }\n");
    expect(files.map(({ object }) => object)).toEqual([
      { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" } },
    ]);
  });

  it("are all objects with items, even an empty one", () => {
    expect(parse(`apiVersion: v1\nkind: Odd\nmetadata: { name: x }\nitems: [${named("a")}]\n`).files).toHaveLength(1);
    expect(parse("apiVersion: v1\nkind: List\nitems: []\n---\nkind: List\nitems:\n").files).toEqual([]);
  });
});

it("empty documents are ignored", () => {
  expect(parse(`---\n# nothing\n---\n${named("a")}\n---\nnull\n---\n`).files).toHaveLength(1);
});

describe("refuses", () => {
  it.each([
    [
      "a list for an object",
      `${named("a")}\n---\n- 1\n`,
      "malformed: expected a Kubernetes object, not a list (m.yaml:3)",
    ],
    [
      "text for an object",
      `${named("a")}\n---\ntext\n`,
      "malformed: expected a Kubernetes object, not a string (m.yaml:3)",
    ],
    [
      "an item that is not an object",
      "kind: List\nitems:\n  - x\n",
      "malformed: expected a Kubernetes object, not a string (m.yaml:3)",
    ],
    ["items that are not a list", "kind: List\nitems: x\n", "malformed: `items` must be a list (m.yaml:2)"],
    [
      "a list in a list",
      "kind: List\nitems:\n  - items: []\n",
      "unsupported: a list inside a list is not supported (m.yaml:3)",
    ],
    [
      "an item without an API",
      "kind: List\nitems:\n  - a: 1\n",
      "malformed: not a Kubernetes object: apiVersion is missing (m.yaml:3); add it",
    ],
    [
      "a name that YAML reads as a number",
      "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: 5\n",
      "malformed: not a Kubernetes object: metadata.name must be text, not a number (m.yaml:4); put it in quotes",
    ],
    [
      "a generated name",
      "apiVersion: batch/v1\nkind: Job\nmetadata: { generateName: a- }\n",
      "metadata.name is missing (m.yaml:3); replace generateName by name, so that all sites have the same object",
    ],
    ["an object above 1.5 MiB", named(`a, note: ${"a".repeat(1536 * 1024)}`), "bytes, at most 1572864 (m.yaml:1)"],
    ["a key twice", "a: 1\nb: 1\na: 2\n", 'malformed: duplicate key "a": it is already on line 1 (m.yaml:3)'],
  ])("%s", (_what, text, words) => {
    expect(refusal(text)).toContain(words);
  });
});

it("the mode of a volume in octal gives no warning", () => {
  const text =
    "apiVersion: v1\nkind: Pod\nmetadata: { name: a }\nspec: { volumes: [{ secret: { defaultMode: 0400, items: [{ path: a, mode: 0440 }] } }] }\n";
  expect(readManifests([{ path: "m.yaml", text }])).toMatchObject({
    files: [{ object: { spec: { volumes: [{ secret: { defaultMode: 256 } }] } } }],
    warnings: [],
  });
});
