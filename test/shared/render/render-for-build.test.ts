import { describe, expect, it } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import type { LabelSelector } from "../../../shared/contract/documents/schema-types.ts";
import type { VariableDeclaration } from "../../../shared/contract/documents/variable.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { type BundleDraft, renderForBuild } from "../../../shared/render/render-for-build.ts";
import { sampleValues } from "../../../shared/render/sample-values.ts";
import { overlappingSelectors, selectorsOverlap } from "../../../shared/render/selector-overlap.ts";
import { fc } from "../../support/property.ts";
import { built, object, refusal } from "./sample.ts";

const image = (digit: number) => `registry.example/till@sha256:${String(digit).repeat(64)}`;

function pod(spec: JsonObject): KubeObject {
  return object("v1", "Pod", "shop", { spec });
}

/** The files `0.json`, `1.json` and so on. All but the first are patches, each for its sites. */
function unsigned(
  files: readonly KubeObject[],
  manifest: Partial<BundleDraft["manifest"]> = {},
  sites: readonly LabelSelector[] = [],
): BundleDraft {
  const delegation = { pattern: "pos", keys: ["pos"], threshold: 1, epoch: 1, namespaces: ["shop"], kinds: ["*"] };
  const overlays: BundleManifest["overlays"] = sites.map((selector, index) => ({
    sites: selector,
    patch: `${files.length - sites.length + index}.json`,
    type: Array.isArray(files[files.length - sites.length + index]?.["patch"]) ? "json" : "strategic",
  }));
  return {
    manifest: { name: "pos", overlays, ...manifest },
    delegation,
    files: files.map((each, index) => ({ path: `${index}.json`, object: each })),
  };
}

const containers = (written: string) => ({ containers: [{ name: "till", image: written }] });

it("checks each form of an object once, with each value of the variables that it uses", () => {
  const named = (name: string, fields: JsonObject): KubeObject => ({
    ...object("v1", "ConfigMap", "shop", fields),
    metadata: { name, namespace: "shop" },
  });
  const files = [
    named("a", { data: { own: "${A}" } }),
    named("b", { data: { own: "${B}" } }),
    named("a", { data: { more: "${B | json}" } }),
    named("a", { data: { more: "x" } }),
  ];
  const variables = { A: { enum: ["a1", "a2"] }, B: { enum: ["b1", "b2"] } };
  const checked: string[] = [];
  renderForBuild(unsigned(files, { variables }, [{ store: "1" }, { store: "2" }]), (rendered) => {
    checked.push(
      Object.values(rendered.object["data"] as JsonObject)
        .toSorted()
        .join(" "),
    );
    return [];
  });
  const ofFirstStore = ["a1 b1", "a2 b1", "a1 b2"];
  expect(checked).toEqual(["a1", "b1", "a2", "b2", ...ofFirstStore, "a1 x", "a2 x"]);
});

describe("an unsigned bundle", () => {
  it("lists the images of all renderings, sorted", () => {
    const files = [pod(containers("${IMAGE}")), pod(containers(image(3))), pod(containers(image(4)))];
    const variables = { IMAGE: { enum: [image(2), image(1)] } };
    const north = unsigned(files, { variables }, [{ region: "north" }, { region: "south" }]);
    expect(built(north)).toEqual([1, 2, 3, 4].map(image));
  });

  it("is refused for an image without a digest, with the value that leads to it", () => {
    const variables = { TAG: { default: image(1).slice(21), enum: [image(1).slice(21), ":latest"] } };
    const error = refusal(() => built(unsigned([pod(containers("registry.example/till${TAG}"))], { variables })));
    expect(error.code).toBe("image");
    expect(error.where).toBe("files/0.json v1 Pod shop/till /spec/containers/0/image");
    expect(error.words).toContain('(with TAG=":latest")');
  });

  it.each<[string, VariableDeclaration, string]>([
    ["a value of an enum", { enum: ["RuntimeDefault", "Unconfined"] }, 'A="Unconfined"'],
    [
      "a value of a label's enum",
      { label: "x", default: "Localhost", enum: ["Localhost", "Unconfined"] },
      "Unconfined",
    ],
    ["a default", { default: "Unconfined" }, "forbids seccomp"],
    ["what a pattern allows", { pattern: "^Unconfine(?:d|D)$" }, "forbids seccomp"],
  ])("is refused for %s that a site would refuse", (_title, variable, words) => {
    const risky = pod({ securityContext: { seccompProfile: { type: "${A}" } }, containers: [] });
    const error = refusal(() => built(unsigned([risky], { variables: { A: variable } })));
    expect(error.code).toBe("privilege");
    expect(error.words).toContain(words);
  });

  it("is rendered with both booleans, and with both ends of a range", () => {
    const of = (variable: VariableDeclaration, spec: JsonObject) =>
      refusal(() => built(unsigned([pod({ containers: [], ...spec })], { variables: { A: variable } }))).words;
    expect(of({ type: "boolean", default: false }, { hostPID: "${A}" })).toContain("(with A=true)");
    const port = { containers: [{ name: "a", image: image(1), ports: [{ hostPort: "${A}" }] }] };
    expect(of({ type: "integer", default: 0, min: 0, max: 9 }, port)).toContain("(with A=9)");
  });

  it("is rendered with each overlay alone, with every value", () => {
    const files = [pod({ containers: [] }), pod({ hostPID: "${A}" })];
    const variables = { A: { type: "boolean", default: false } } as const;
    const error = refusal(() => built(unsigned(files, { variables }, [{ ring: "lab" }])));
    expect(error).toMatchObject({ code: "privilege", where: "files/0.json v1 Pod shop/till /spec/hostPID" });
    expect(error.words).toContain("(with A=true, overlay 1.json)");
  });

  const operation = (op: JsonObject) => object("v1", "Pod", "shop", { patch: [op] });
  const adds = operation({ op: "add", path: "/spec/hostPID", value: false });
  const turns = operation({ op: "replace", path: "/spec/hostPID", value: true });
  const tested = operation({ op: "test", path: "/spec/hostPID", value: "no" });

  it("is rendered with overlays together that can select the same site", () => {
    const files = [pod({ containers: [], hostPID: false }), adds, operation({ op: "remove", path: "/spec/hostPID" })];
    const twice = [...files, operation({ op: "remove", path: "/spec/hostPID" })];
    expect(built(unsigned(files, {}, [{}, {}]))).toEqual([]);
    expect(built(unsigned(twice, {}, [{ r: "a" }, { r: "b" }, { r: "c" }]))).toEqual([]);
    const error = refusal(() => built(unsigned(twice, {}, [{ r: "a" }, { r: "b" }, { s: "c" }])));
    expect(error).toMatchObject({ code: "patch", where: "files/3.json /patch/0" });
    expect(error.words).toContain("(with overlay 2.json, overlay 3.json)");
  });

  it("is refused for a patch that cannot be applied, or has no target", () => {
    expect(refusal(() => built(unsigned([pod({ containers: [] }), turns], {}, [{}]))).code).toBe("patch");
    expect(refusal(() => built(unsigned([pod({ containers: [] }), tested], {}, [{}]))).code).toBe("patch");
    const manifest: Partial<BundleManifest> = { overlays: [{ sites: {}, patch: "none.json", type: "json" }] };
    expect(refusal(() => built(unsigned([pod({})], manifest)))).toMatchObject({
      code: "patch",
      where: "bundle.json /overlays/0/patch",
    });
  });

  it("is refused for a contradictory declaration, or one without any allowed value", () => {
    const of = (A: VariableDeclaration) => refusal(() => built(unsigned([pod({})], { variables: { A } })));
    expect(of({ settable: "hub" })).toMatchObject({ code: "variable", where: "bundle.json /variables/A/settable" });
    const odd = of({ type: "integer", min: 0.2, max: 0.8 });
    expect(odd).toMatchObject({ code: "variable", where: "bundle.json /variables/A" });
    expect(odd.words).toContain("no allowed value");
  });

  it("must pass its own checks with every value", () => {
    const checks = [{ cel: "object.data.size == 'small'", message: "small" }];
    const map = object("v1", "ConfigMap", "shop", { data: { size: "${S}" } });
    const variables = { S: { default: "small", enum: ["small", "big"] } };
    const error = refusal(() => built(unsigned([map], { checks, variables })));
    expect(error.code).toBe("policy");
    expect(error.words).toContain('(with S="big")');
  });
});

it.each<[VariableDeclaration, unknown[]]>([
  [{ default: "a" }, ["a"]],
  [{ default: "b", enum: ["a", "b"] }, ["b", "a"]],
  [{}, ["a"]],
  [{ label: "x", pattern: "^[0-9]{4}-[A-Z]+(?:\\.x|y)?$" }, ["0000-A.x"]],
  [{ pattern: "^(?:shop|lab)-\\d\\d*$" }, ["shop-00"]],
  [{ pattern: "^[^a-z]$" }, ["0"]],
  [{ type: "integer", min: 1, max: 5, default: 2 }, [2, 1, 5]],
  [{ type: "integer" }, [0]],
  [{ type: "number", min: 0.5 }, [0.5, 1]],
  [{ type: "boolean" }, [false, true]],
])("%j has the samples %j", (variable, values) => {
  expect(sampleValues(variable)).toEqual(values);
});

describe("two selectors", () => {
  const expression = (
    key: string,
    operator: "In" | "NotIn" | "Exists" | "DoesNotExist",
    ...values: string[]
  ): LabelSelector => ({
    matchExpressions: [{ key, operator, ...(values.length > 0 && { values }) }],
  });
  const some = fc.oneof(
    fc.dictionary(fc.constantFrom("r", "s"), fc.constantFrom("a", "b"), { maxKeys: 2 }),
    fc
      .tuple(
        fc.constantFrom("r", "s"),
        fc.constantFrom("In", "NotIn", "Exists", "DoesNotExist" as const),
        fc.subarray(["a", "b"]),
      )
      .map(([key, operator, values]) => expression(key, operator as "In", ...values)),
  );

  const values = [undefined, "a", "b", "c"];
  const sites = values.flatMap((r) => values.map((s) => ({ ...(r && { r }), ...(s && { s }) })));
  const haveSite = (selectors: readonly LabelSelector[]): boolean =>
    sites.some((labels) => selectors.every((selector) => matchesLabels(selector, labels)));
  const lists = fc.array(some, { maxLength: 4 }).map((selectors) => selectors as LabelSelector[]);

  it("overlap exactly if some site matches both", async () => {
    await fc.assert(
      fc.property(lists, (selectors) => {
        expect(selectorsOverlap(selectors)).toBe(haveSite(selectors));
      }),
    );
  });

  it("are checked together if some site matches both, and the earlier ones of the set", async () => {
    await fc.assert(
      fc.property(lists, (selectors) => {
        const expected = selectors.map((own) => {
          const chosen: LabelSelector[] = [];
          for (const other of selectors) if (other === own || haveSite([own, ...chosen, other])) chosen.push(other);
          return chosen;
        });
        expect(overlappingSelectors(selectors)).toEqual(expected);
      }),
    );
  });
});
