import { describe, expect, it } from "vitest";
import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { Json, JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { configReadsOf } from "../../../shared/render/config-readers.ts";
import { BUNDLE_LABEL } from "../../../shared/render/render.ts";
import { configMap, siteDocument } from "../../support/fleet.ts";
import { DIGEST, deployment, HOLDERS, IMAGE, object, refusal, rendered } from "./sample.ts";

const data = (text: string) => rendered([configMap("till", { text })]).objects[0]?.object["data"];

describe("variables", () => {
  it("that are not declared are refused, with file and path", () => {
    expect(refusal(() => rendered([configMap("other"), configMap("till", { text: "hi ${NAME}!" })]))).toEqual({
      code: "variable",
      where: "files/1-till.json /data/text",
      words: "the bundle does not declare ${NAME}",
    });
    const deep = object("example.com/v1", "Till", "shop", { spec: { "a/b": [1, { c: "${X}" }] } });
    expect(refusal(() => rendered([deep])).where).toBe("files/0-till.json /spec/a~1b/1/c");
  });

  it.each([
    ["$${NAME}", "${NAME}"],
    ["a $${A} b $${B}", "a ${A} b ${B}"],
    ["$$${NAME}", "$${NAME}"],
    ["$NAME ${ $(NAME) $$", "$NAME ${ $(NAME) $$"],
  ])("%s is the text %s", (written, meant) => {
    expect(data(written)).toEqual({ text: meant });
  });
});

it("an object shows the names of site values, and the values of the hub and the defaults", () => {
  const variables = {
    REGION: { type: "string" as const, label: "region" },
    PIN: { type: "integer" as const },
    GREETING: { type: "string" as const, settable: "hub" as const, default: "hi", enum: ["hi", "moin"] },
  };
  const record = { ...siteDocument(), labels: { region: "north" }, values: { pos: { PIN: 17 } } };
  const objects = [
    configMap("own", { at: "${REGION}/${GREETING}", pin: "no ${PIN}" }),
    configMap("common", { greeting: "${GREETING}" }),
    object("v1", "Secret", "shop", { stringData: { pin: "at ${PIN}" } }),
  ];
  const made = rendered(objects, {}, { variables }, { record, hubValues: { GREETING: "moin" } });
  const [own, common, secret] = made.objects;
  expect(own?.object["data"]).toEqual({ at: "north/moin", pin: "no 17" });
  expect(own?.shown?.["data"]).toEqual({ at: "${REGION}/moin", pin: "no ${PIN}" });
  expect(common?.object["data"]).toEqual({ greeting: "moin" });
  expect(common?.shown).toBeUndefined();
  expect(secret?.shown?.["data"]).toEqual({ pin: Buffer.from("at ${PIN}").toString("base64") });
});

describe("the label", () => {
  const labelsOf = (labels: Json) =>
    rendered([object("v1", "ConfigMap", "shop", { metadata: { name: "till", namespace: "shop", labels } })]).objects[0]
      ?.object.metadata["labels"];

  it("names the bundle, next to the object's own labels", () => {
    expect(labelsOf({ app: "till" })).toEqual({ app: "till", [BUNDLE_LABEL]: "pos" });
  });

  it("cannot name another bundle", () => {
    expect(labelsOf({ [BUNDLE_LABEL]: "other" })).toEqual({ [BUNDLE_LABEL]: "pos" });
  });
});

describe("stringData of a Secret", () => {
  const secret = (rest: JsonObject, apiVersion = "v1") =>
    rendered([object(apiVersion, "Secret", "shop", rest)]).objects[0]?.object;

  it("becomes data, and overrides it", () => {
    const given = secret({ data: { a: "YQ==", b: "Yg==" }, stringData: { b: "grüß", ["__proto__"]: "x" } });
    expect(given).not.toHaveProperty("stringData");
    expect(given?.["data"]).toEqual({ a: "YQ==", b: "Z3LDvMOf", ["__proto__"]: "eA==" });
  });

  it("must be text, and stays as it is in other kinds", () => {
    expect(refusal(() => secret({ stringData: { n: 1 } }))).toMatchObject({
      code: "schema",
      where: "files/0-till.json /stringData/n",
    });
    expect(secret({ stringData: { n: 1 } }, "x.io/v1")?.["stringData"]).toEqual({ n: 1 });
  });
});

it("the hash is that of the rendered object", () => {
  const [only] = rendered([configMap("till")]).objects;
  expect(only?.hash).toBe(sha256Hex(Buffer.from(stringifySorted(only?.object))));
  expect(rendered([configMap("till")]).objects).toEqual(rendered([configMap("till")]).objects);
});

it("two files with the same object are refused, with both names", () => {
  const error = refusal(() => rendered([configMap("till"), configMap("till", { other: "x" })], {}, twoFiles()));
  expect(error).toMatchObject({ code: "schema", where: "files/b.json v1 ConfigMap shop/till" });
  expect(error.words).toContain("files/a.json");
});

describe.each(Object.keys(HOLDERS))("images of a %s", (kind) => {
  const holder = HOLDERS[kind];
  const withImage = (image: string, key = "containers") =>
    rendered([
      holder?.holds({ containers: [{ name: "till", image: IMAGE }], [key]: [{ name: "x", image }] }) ?? fail(),
    ]);

  it("are accepted with a listed digest", () => {
    expect(withImage(IMAGE).objects).toHaveLength(1);
    expect(withImage(`registry.example/till@${DIGEST}`).objects).toHaveLength(1);
  });

  it.each([
    "till",
    "till:1",
    `till@sha256:${"1".repeat(63)}`,
    `till@md5:${"1".repeat(64)}`,
    `${IMAGE} `,
    `till@x@${DIGEST}`,
  ])("are refused without a digest: %s", (image) => {
    for (const key of ["containers", "initContainers", "ephemeralContainers"]) {
      const error = refusal(() => withImage(image, key));
      expect(error).toMatchObject({ code: "image" });
      expect(error.where.endsWith(`${holder?.at}/${key}/0/image`)).toBe(true);
    }
  });

  it("are refused with a digest that the bundle does not list", () => {
    expect(refusal(() => withImage(`till@sha256:${"2".repeat(64)}`)).words).toContain("not in the bundle's list");
  });

  it("are also found in volumes", () => {
    const mounted = (reference: string) =>
      holder?.holds({
        containers: [],
        volumes: [
          { name: "a", emptyDir: {} },
          { name: "v", image: { reference } },
        ],
      }) ?? fail();
    expect(rendered([mounted(IMAGE)]).objects).toHaveLength(1);
    expect(refusal(() => rendered([mounted("till:1")])).where.endsWith(`${holder?.at}/volumes/1/image/reference`)).toBe(
      true,
    );
  });

  it("must keep the pod security of the delegation, by default baseline", () => {
    const risky = holder?.holds({ hostNetwork: true, containers: [] }) ?? fail();
    const error = refusal(() => rendered([risky]));
    expect(error).toMatchObject({ code: "privilege" });
    expect(error.where.endsWith(`${holder?.at}/hostNetwork`)).toBe(true);
    expect(rendered([risky], { podSecurity: "privileged" }).objects).toHaveLength(1);
    const plain = holder?.holds({ containers: [{ name: "till", image: IMAGE }] }) ?? fail();
    expect(rendered([plain], { podSecurity: "baseline" }).objects).toHaveLength(1);
    expect(refusal(() => rendered([plain], { podSecurity: "restricted" })).code).toBe("privilege");
  });
});

it("a kind may be called `constructor`, and has no pods", () => {
  for (const kind of ["constructor", "toString"])
    expect(rendered([object("v1", kind, "shop")]).objects[0]?.ref.kind).toBe(kind);
});

function twoFiles(): Parameters<typeof rendered>[2] {
  const files = [configMap("till"), configMap("till", { other: "x" })].map((each) =>
    Buffer.from(stringifySorted(each)),
  );
  return {
    files: files.map((bytes, index) => ({
      path: index === 0 ? "a.json" : "b.json",
      sha256: sha256Hex(bytes),
      size: bytes.byteLength,
    })),
  };
}

function fail(): never {
  throw new Error("no such holder");
}

it.each([
  ["ends before it begins", "a${end base64}"],
  ["is nested nine times", "${begin base64}".repeat(9) + "${end base64}".repeat(9)],
])("a base64 section that %s is refused", (_, text) => {
  expect(refusal(() => data(text))).toMatchObject({ code: "variable", where: "files/0-till.json /data/text" });
});

it("an object's hash differs if its image is compared, ignored, or may lack the digest", () => {
  const rule = { kind: "Deployment", paths: ["/spec/template/spec/containers/0/image"] };
  const hashes = [[], [rule], [{ ...rule, only: "digest" as const }]].map(
    (ignore) => rendered([deployment()], {}, { drift: { mode: "correct", ignore } }).objects[0]?.hash,
  );
  expect(new Set(hashes).size).toBe(3);
});

it("what a workload reads does not depend on the order or the number of its volumes", () => {
  const volumes = ["b", "a", "c", "b"].map((name) => ({ configMap: { name } }));
  expect(configReadsOf(deployment({ volumes })).map(({ ref }) => ref.name)).toEqual(["a", "b", "c"]);
});
