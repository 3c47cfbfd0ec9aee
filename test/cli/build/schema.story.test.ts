import { describe, expect, it } from "vitest";
import { readManifests } from "../../../cli/build/content/manifests.ts";
import { Validator } from "../../../cli/build/schema/validator.ts";

/** The errors of these documents, each as `pointer: message; fix`. */
function errorsIn(text: string): string[] {
  const { files, faults } = readManifests([{ path: "m.yaml", text }]);
  expect(faults).toEqual([]);
  const validator = new Validator(files.map(({ object }) => object));
  return files.flatMap(({ object }) =>
    validator.check(object).map(({ path, what, fix, isWarning }) => {
      return `${isWarning === true ? "warning " : ""}${path}: ${what}${fix === undefined ? "" : `; ${fix}`}`;
    }),
  );
}

const config = (data: string, name = "a") =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name}, namespace: shop }\ndata: ${data}\n`;
const pod = (spec: string) =>
  `apiVersion: v1\nkind: Pod\nmetadata: { name: a, namespace: shop }\nspec: { containers: [{ name: a, image: a }], ${spec} }\n`;
const container = (rest: string) =>
  `apiVersion: v1\nkind: Pod\nmetadata: { name: a, namespace: shop }\nspec: { containers: [{ name: a, image: a, ${rest} }] }\n`;

const workload = (api: string, kind: string, spec: string, pod: string) =>
  `apiVersion: ${api}\nkind: ${kind}\nmetadata: { name: a, namespace: shop }\nspec: { ${spec}template: { spec: { ${pod}containers: [{ name: a, image: a }] } } }\n`;

describe("finds", () => {
  it.each([
    [
      "a misspelt field",
      pod("restartpolicy: Never"),
      ["/spec/restartpolicy: unknown field `restartpolicy`; did you mean `restartPolicy`?"],
    ],
    [
      "a misspelt list",
      "apiVersion: v1\nkind: Pod\nmetadata: { name: a, namespace: shop }\nspec: { container: [] }\n",
      ["/spec/container: unknown field `container`; did you mean `containers`?"],
    ],
    [
      "numbers and booleans instead of text",
      config("{ port: 8080, debug: true }"),
      [
        "/data/debug: must be text, not the boolean true; put it in quotes",
        "/data/port: must be text, not the number 8080; put it in quotes",
      ],
    ],
    ["a list for text", config("{ a: [b] }"), ["/data/a: must be text, not a list"]],
    [
      "an empty entry",
      container("env: [null]"),
      ["/spec/containers/0/env/0: this entry of the list is empty; remove it"],
    ],
    [
      "a label with two slashes",
      config("{}", "a, labels: { a/b/c: d }"),
      [expect.stringContaining("the key `a/b/c` must be")],
    ],
    [
      "a date without a time",
      config("{}", "a, creationTimestamp: '2026-01-31', deletionTimestamp: '2026-01-31T08:00:00+01:00'"),
      [expect.stringMatching(/^\/metadata\/creationTimestamp: .*must be a time/)],
    ],
    [
      "a misspelt kind",
      config("{}").replace("ConfigMap", "Configmap"),
      ["/apiVersion: no Kubernetes from 1.30 to 1.37 has v1 Configmap"],
    ],
    [
      "a beta kind that a release in between may have",
      "apiVersion: apps/v1beta9\nkind: Till\nmetadata: { name: a }\n",
      ["warning /apiVersion: neither Kubernetes 1.30 nor 1.37 has apps/v1beta9 Till"],
    ],
    ["text for a number", pod("priority: high"), ["/spec/priority: must be a whole number, not the text `high`"]],
    [
      "a duplicate variable",
      container("env: [{ name: MODE, value: a }, { name: MODE, value: b }]"),
      ["/spec/containers/0/env/1: name MODE is a duplicate of entry 0; remove one of them"],
    ],
    [
      "a duplicate port, once with the default protocol",
      container("ports: [{ containerPort: 80 }, { containerPort: 80, name: web, protocol: TCP }]"),
      ["/spec/containers/0/ports/1: containerPort 80, protocol TCP is a duplicate of entry 0; remove one of them"],
    ],
    [
      "a name",
      config("{}", "Till_1"),
      [expect.stringMatching(/^\/metadata\/name: the name `Till_1` must be lower-case/)],
    ],
    [
      "a label",
      "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, namespace: shop, labels: { app: till shop } }\n",
      [expect.stringMatching(/^\/metadata\/labels\/app: `till shop` must be letters/)],
    ],
    [
      "a value that is not allowed",
      container("imagePullPolicy: always"),
      ['/spec/containers/0/imagePullPolicy: must be "Always" or "Never" or "IfNotPresent", not "always"'],
    ],
    [
      "the prefix of a label",
      "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, namespace: shop, labels: { Example.com/a: b } }\n",
      [expect.stringMatching(/^\/metadata\/labels\/Example\.com~1a: the key `Example\.com\/a` must be .* no capitals/)],
    ],
    [
      "a container without an image",
      container("command: [a]").replace("image: a, ", ""),
      ["/spec/containers/0: `image` is missing"],
    ],
    [
      "a quantity",
      container("resources: { limits: { cpu: 2 cores } }"),
      [expect.stringMatching(/`2 cores` must be a quantity/)],
    ],
    [
      "a missing field",
      container("volumeMounts: [{ mountPath: /a }]"),
      ["/spec/containers/0/volumeMounts/0: `name` is missing"],
    ],
    [
      "a selector that does not match, and a wrong restartPolicy",
      workload("apps/v1", "Deployment", "selector: { matchLabels: { app: a } }, ", "restartPolicy: Never, "),
      [
        "/spec/template/metadata: the pod template lacks the label `app: a` of spec.selector; add all labels of spec.selector.matchLabels",
        "/spec/template/spec/restartPolicy: only a Job may have this restartPolicy; remove restartPolicy",
      ],
    ],
    [
      "a Job without restartPolicy",
      workload("batch/v1", "Job", "", ""),
      ["/spec/template/spec: a Job needs restartPolicy: Never or OnFailure; set one of them"],
    ],
    [
      "a missing namespace",
      "apiVersion: v1\nkind: Service\nmetadata: { name: web }\n",
      ["/metadata: a Service needs a namespace; add metadata.namespace"],
    ],
    [
      "a removed API version",
      "apiVersion: extensions/v1beta1\nkind: Ingress\nmetadata: { name: a, namespace: shop }\n",
      [
        "/apiVersion: no Kubernetes from 1.30 to 1.37 has extensions/v1beta1 Ingress; write apiVersion: networking.k8s.io/v1",
      ],
    ],
  ])("%s", (_title, text, expected) => {
    expect(errorsIn(text)).toEqual(expected);
  });
});

it("warns if only some supported releases accept an object", () => {
  const warnings = errorsIn(`${container("lifecycle: { stopSignal: SIGINT }")}---
apiVersion: networking.k8s.io/v1
kind: ServiceCIDR
metadata: { name: a }
spec: { cidrs: [10.0.0.0/24] }
---
apiVersion: v1
kind: Service
metadata: { name: 1web, namespace: shop }
spec: { ports: [{ port: 80 }] }
`);
  expect(warnings).toEqual([
    "warning /spec/containers/0/lifecycle/stopSignal: Kubernetes 1.30 does not have this field",
    "warning /apiVersion: Kubernetes 1.30 does not have this kind",
    "warning /metadata/name: Kubernetes 1.30 requires a letter at the start of a Service name",
  ]);
});

it("accepts null, numbers as quantities, named ports, zeros and free-form parts", () => {
  const valid = [
    config("null"),
    "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, namespace: shop, annotations: { Example.com/a: b } }\n",
    container("imagePullPolicy: ''"),
    pod("nodeSelector: null, tolerations: [{ operator: Exists }], terminationGracePeriodSeconds: 0"),
    container(
      "resources: { limits: { cpu: 0.5, memory: 1e9, 'example.com/gpu': '1' } }, env: [{ name: A.B-c }], args: [null]",
    ),
    container(
      "ports: [{ containerPort: 53 }, { containerPort: 53, protocol: UDP }], livenessProbe: { httpGet: { port: web } }",
    ),
    "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\nmetadata: { name: 'system:a' }\nrules: null\n",
    "apiVersion: v1\nkind: Secret\nmetadata: { name: a, namespace: shop }\ndata: { a: YQ==, b: 'sealed:0123456789abcdef' }\n",
    "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: { name: a, namespace: shop }\nspec: { ingress: [] }\n",
    "apiVersion: example.com/v1\nkind: Unknown\nmetadata: { name: a, namespace: shop }\nspec: { anything: [1, a] }\n",
  ];
  expect(errorsIn(valid.join("---\n"))).toEqual([]);
});

describe("a definition in the bundle checks its objects", () => {
  const definition = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: tills.example.com }
spec:
  group: example.com
  names: { kind: Till, plural: tills }
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [drawers, size]
              properties:
                drawers: { type: integer, minimum: 1, exclusiveMinimum: true }
                size: { type: string, enum: [small, large], default: small }
                port: { x-kubernetes-int-or-string: true, anyOf: [{ type: integer }, { type: string }] }
                free: { type: object, x-kubernetes-preserve-unknown-fields: true }
                coins: { type: array, x-kubernetes-list-type: set, items: { type: integer } }
                owner: { type: string, pattern: '^\\S+$', nullable: true }
                gone: { type: string }
              oneOf: [{ required: [size] }, { required: [gone] }]
---
`;
  const till = (spec: string) =>
    `${definition}apiVersion: example.com/v1\nkind: Till\nmetadata: { name: a, namespace: shop }\nspec: ${spec}\n`;

  it.each([
    ["{ drawers: 2 }", []],
    ["{ drawers: 2, port: web, free: { a: { b: 1 } }, coins: [1, 2], owner: null }", []],
    ["{ drawer: 2 }", ["/spec/drawer: unknown field `drawer`; did you mean `drawers`?"]],
    ["{ drawers: 1 }", ["/spec/drawers: must be more than 1"]],
    ["{ drawers: 2, size: huge }", ['/spec/size: must be "small" or "large", not "huge"']],
    [
      "{ drawers: 2, owner: 'a b' }",
      [
        "/spec/owner: `a b` does not match the pattern of its definition; see `pattern` in the CustomResourceDefinition",
      ],
    ],
    ["{ drawers: 2, gone: a }", ["/spec: must match exactly one alternative of its definition"]],
    ["{ drawers: 2, coins: [1, 1] }", ["/spec/coins/1: 1 is a duplicate of entry 0; remove one of them"]],
  ])("%s", (spec, expected) => {
    expect(errorsIn(till(spec))).toEqual(expected);
  });

  const keyed = (port: string) =>
    `type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [port], items: { type: object, properties: { port: { ${port} } } }`;

  it.each([
    ["type: integer, minimum: 2", "2", "1", "must be at least 2"],
    ["type: integer, maximum: 2", "2", "3", "must be at most 2"],
    ["type: integer, maximum: 2, exclusiveMaximum: true", "1", "2", "must be less than 2"],
    ["type: integer, multipleOf: 2", "4", "3", "must be a multiple of 2"],
    ["type: integer, anyOf: [{ maximum: 1 }, { minimum: 3 }]", "3", "2", "matches no alternative"],
    ["type: string, minLength: 2", "ab", "a", "must have at least 2 characters"],
    ["type: string, maxLength: 2", "ab", "abc", "must have at most 2 characters"],
    // Only Go can read this pattern, so the build leaves it to the cluster.
    ["type: string, pattern: '(?i)^a$'", "A", "1", "must be text"],
    ["type: array, items: { type: integer }, minItems: 2", "[1, 2]", "[1]", "must have at least 2 entries"],
    ["type: array, items: { type: integer }, maxItems: 2", "[1, 2]", "[1, 2, 3]", "must have at most 2 entries"],
    ["type: object, additionalProperties: true, minProperties: 2", "{ a: 1, b: 2 }", "{}", "at least 2 keys"],
    ["type: object, additionalProperties: true, maxProperties: 0", "{}", "{ a: 1 }", "at most 0 keys"],
    [keyed("type: integer, default: 80"), "[{}, { port: 81 }]", "[{}, { port: 80 }]", "port 80 is a duplicate"],
    [keyed("type: integer"), "[{ port: 80 }]", "[{}]", "`port` is missing"],
  ])("a field with %s accepts %s, but not %s", (schema, valid, invalid, message) => {
    const errorsWith = (value: string) =>
      errorsIn(till(`{ drawers: 2, free: ${value} }`).replace(/free: .*/, () => `free: { ${schema} }`));
    expect([errorsWith(valid), errorsWith(invalid)]).toEqual([[], [expect.stringContaining(message)]]);
  });

  it("and its scope", () => {
    const nowhere = `${definition}apiVersion: example.com/v1\nkind: Till\nmetadata: { name: a }\nspec: { drawers: 2 }\n`;
    expect(errorsIn(nowhere)).toEqual([expect.stringMatching(/^\/metadata: a Till needs a namespace/)]);
  });
});

it.each([
  ["ConfigMap", "data", "utf8"],
  ["ConfigMap", "binaryData", "base64"],
  ["Secret", "data", "base64"],
] as const)("a %s may have 1 MiB of %s, and no byte more", (kind, field, encoding) => {
  const errorsWith = (size: number) => {
    const values = { a: Buffer.alloc(size - 5, "a").toString(encoding), b: Buffer.from("Café").toString(encoding) };
    return new Validator([]).check({
      apiVersion: "v1",
      kind,
      metadata: { name: "a", namespace: "shop" },
      [field]: values,
    });
  };
  expect(errorsWith(1_048_576)).toEqual([]);
  expect(errorsWith(1_048_577)).toMatchObject([{ what: expect.stringContaining("has 1048577 bytes of data") }]);
});

it("a field that no schema describes has no type", () => {
  const typeAt = (...path: string[]) => new Validator([]).typeAt("apps/v1", "Deployment", path);
  expect([typeAt("spec", "replicas"), typeAt("spec", "other", "replicas")]).toEqual(["integer", undefined]);
});
