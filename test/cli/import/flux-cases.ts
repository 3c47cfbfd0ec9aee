/**
 * Each case is a Kustomization with one ConfigMap. The quick tests import the cases, and
 * `test:k8s -- --long` checks that Flux's real controllers apply `data`.
 */
import { kustomization, object } from "./old-fleet.ts";

interface FluxCase {
  settings: string;
  /** These are the data and the further metadata of the ConfigMap in Git. */
  written: string;
  metadata?: string;
  files?: Record<string, string>;
  data: Record<string, string>;
  /** The bundle has these data instead, because the checkout lacks something. */
  imported?: Record<string, string>;
  notCompared?: string;
}

const OF_FLUX = "namespace: flux-system";
const DEFAULTS = "{ kind: ConfigMap, name: defaults }";
const WITH_DEFAULTS = `postBuild: { substituteFrom: [${DEFAULTS}] }`;
const mark = (where: string, value: string): string => `${where}: { kustomize.toolkit.fluxcd.io/substitute: ${value} }`;
const CURRENCY = { settings: WITH_DEFAULTS, written: 'a: "${CURRENCY}"' };

export const ONLY_IN_CLUSTER: string = object("ConfigMap", "this-store", "data: { CURRENCY: NOK }", OF_FLUX);

export const FLUX_CASES: Readonly<Record<string, FluxCase>> = {
  plain: { settings: "", written: 'a: "$$ ${CURRENCY}"', data: { a: "$$ ${CURRENCY}" } },
  inline: {
    ...CURRENCY,
    settings: `postBuild: { substitute: { CURRENCY: SEK }, substituteFrom: [${DEFAULTS}] }`,
    data: { a: "SEK" },
  },
  computed: {
    settings: WITH_DEFAULTS,
    written: 'a: "$$ ${CURRENCY,,} ${UNSET:=x} ${LINES}"',
    data: { a: "$ eur x ab" },
  },
  capital: { ...CURRENCY, metadata: mark("annotations", "Disabled"), data: { a: "EUR" } },
  label: {
    ...CURRENCY,
    metadata: `${mark("labels", "disabled")}, ${mark("annotations", "enabled")}`,
    data: { a: "${CURRENCY}" },
  },
  always: { settings: "postBuild: { substituteStrategy: Always }", written: 'a: "${UNSET:=x}"', data: { a: "x" } },
  patched: {
    settings: `commonMetadata: { labels: { team: pos } }
  patches: [{ target: { kind: ConfigMap }, patch: '[{ "op": "add", "path": "/data/b", "value": "added" }]' }]`,
    written: "a: kept",
    data: { a: "kept", b: "added" },
  },
  absent: {
    settings: "postBuild: { substituteFrom: [{ kind: ConfigMap, name: absent, optional: true }] }",
    written: "a: echo $$",
    data: { a: "echo $$" },
    notCompared: "the ConfigMap flux-system/absent",
  },
  overridden: {
    ...CURRENCY,
    settings: `postBuild: { substituteFrom: [${DEFAULTS}, { kind: ConfigMap, name: this-store, optional: true }] }`,
    data: { a: "NOK" },
    imported: { a: "EUR" },
    notCompared: "the ConfigMap flux-system/this-store",
  },
  ignored: {
    settings: "",
    written: "a: kept",
    files: { ".sourceignore": "draft.yaml\n", "draft.yaml": object("ConfigMap", "draft") },
    data: { a: "kept" },
    notCompared: "ignored files",
  },
  forced: { settings: "force: true", written: "a: kept", data: { a: "kept" }, notCompared: "the setting spec.force" },
  // The import's own substitution gives `price` here.
  disputed: {
    settings: WITH_DEFAULTS,
    written: 'a: "price${CURRENCY:1:x}"',
    data: { a: "priceEUR" },
    notCompared: "v1 ConfigMap shop/disputed in other versions of Flux",
  },
};

export const FILES_OF_CASES: Record<string, string> = Object.fromEntries([
  [
    "cluster/flux-system.yaml",
    kustomization("flux-system", "cluster") +
      object("ConfigMap", "defaults", String.raw`data: { CURRENCY: EUR, LINES: "a\nb" }`, OF_FLUX),
  ],
  ...Object.entries(FLUX_CASES).flatMap(([name, { settings, written, metadata = "", files = {} }]) => [
    [`cluster/${name}.yaml`, kustomization(name, name, settings)],
    [`${name}/all.yaml`, object("ConfigMap", name, `data: { ${written} }`, `namespace: shop, ${metadata}`)],
    ...Object.entries(files).map(([file, text]) => [`${name}/${file}`, text]),
  ]),
]);
