import { bundleSource, readBundleSource } from "../../cli/build/bundle-source.ts";
import { gitFolder } from "../../cli/build/content/git-source.ts";
import { rootDraft } from "../../cli/sign/write-root.ts";
import { siteDraft } from "../../cli/sign/write-site-records.ts";
import { config as hubConfig } from "../../hub/config.ts";
import { agentConfig } from "../../shared/config/agent-config.ts";
import { bundleManifest, maxHoldMs } from "../../shared/contract/documents/bundle-manifest.ts";
import { rolloutFile, withRolloutDefaults } from "../../shared/contract/documents/rollout.ts";
import { rootDocument } from "../../shared/contract/documents/root.ts";
import * as types from "../../shared/contract/documents/schema-types.ts";
import { siteRecord } from "../../shared/contract/documents/site-record.ts";
import { webAddress } from "../../shared/http/credential-files.ts";
import type { NamedType, Schema } from "./schema-keys.ts";

/**
 * A page of docs/reference/ about one kind of file. Its texts and examples are in `<name>.yaml`.
 */
export interface Page {
  name: "root" | "site" | "bundle" | "rollout" | "agent" | "hub";
  schema: Schema;
  /**
   * Objects that several keys have, each with a table of its own, and where an example has them.
   */
  shared?: readonly { name: string; schema: Schema; at: readonly string[] }[];
  /**
   * Defaults that the program fills in after the schema: the smallest file, as the program reads
   * it.
   */
  defaults?: unknown;
  /** The form that is signed and published, where people write another one. */
  signed?: { file: string; schema: Schema };
}

/** Explained on the index page, from `README.yaml`. */
export const TYPES: readonly NamedType[] = (
  [
    ["duration", types.duration],
    ["percentage", types.percent],
    ["name", types.dnsLabel],
    ["site id", types.siteId],
    ["name pattern", types.bundlePattern],
    ["version", types.version],
    ["digest", types.sha256],
    ["image digest", types.imageDigest],
    ["URL", webAddress],
    ["time", types.timestamp],
    ["label selector", types.labelSelector],
    ["labels", types.labels],
    ["label name", types.labelKey],
    ["variable values", types.variableValues],
    ["value", types.variableValue],
    ["version number", types.versionOrder],
    ["Git folder", gitFolder],
  ] as const
).map(([name, schema]) => ({ name, schema, link: "README.md#types" }));

const smallestBundle = readBundleSource(
  "{ kind: BundleSource/v1, name: pos, version: 1.0.0, content: { manifests: . }, scope: [{ sites: {} }] }",
  "bundle.yaml",
);

export const PAGES: readonly Page[] = [
  {
    name: "root",
    schema: rootDraft,
    shared: [{ name: "role", schema: rootDocument.shape.roles.shape.root, at: ["roles.root"] }],
    signed: { file: "root/<number>.json", schema: rootDocument },
  },
  { name: "site", schema: siteDraft, signed: { file: "sites/<id>.json", schema: siteRecord } },
  {
    name: "bundle",
    schema: bundleSource,
    shared: [
      {
        name: "object selector",
        schema: bundleManifest.shape.recreate.def.innerType.def.element,
        at: ["drift.ignore[]"],
      },
    ],
    defaults: {
      ...smallestBundle.policy,
      floor: smallestBundle.floor,
      restartOnChange: smallestBundle.restartOnChange,
      hold: { atMost: `${maxHoldMs({}) / 3_600_000}h` },
    },
    signed: { file: "bundle.json", schema: bundleManifest },
  },
  {
    name: "rollout",
    schema: rolloutFile,
    defaults: withRolloutDefaults({
      kind: "Rollout/v1",
      bundle: "pos",
      version: "1.0.0",
      sites: {},
    }),
  },
  { name: "agent", schema: agentConfig },
  { name: "hub", schema: hubConfig },
];
