import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { Delegation } from "../../../shared/contract/documents/root.ts";
import { AppError } from "../../../shared/errors.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { type RenderedBundle, type RenderInputs, render } from "../../../shared/render/render.ts";
import { type BundleDraft, renderForBuild } from "../../../shared/render/render-for-build.ts";
import { verifyFiles, verifyManifest } from "../../../shared/verify/bundle.ts";
import { keys, signedBundle, siteDocument, trustedRoot } from "../../support/fleet.ts";

export const DIGEST = `sha256:${"1".repeat(64)}`;
export const IMAGE = `registry.example/till:1@${DIGEST}`;

/** Signs these objects as a bundle, and renders it under this delegation. */
export function rendered(
  objects: readonly KubeObject[],
  delegation: Partial<Delegation> = {},
  bundle: Partial<BundleManifest> = {},
  inputs: RenderInputs = { record: siteDocument(), hubValues: {} },
): RenderedBundle {
  // The agent's own bundle needs two signatures.
  const whole = { pattern: "pos*", keys: ["pos", "pos2"], threshold: 2, epoch: 1, namespaces: ["shop"], kinds: ["*"] };
  const root = trustedRoot({ bundles: [{ ...whole, ...delegation }] });
  const signers = { pos: keys.pos, pos2: keys.pos2 };
  const content = { images: [{ ref: "registry.example/till:1", digest: DIGEST }], ...bundle };
  const made = signedBundle(content, objects, signers);
  return render(verifyFiles(verifyManifest(made.document, "pos", root), made.checked), inputs);
}

/** The images of an unsigned bundle. Throws the first refusal. */
export function built(bundle: BundleDraft): readonly string[] {
  const { images, refusals } = renderForBuild(bundle);
  for (const refusal of refusals) throw refusal;
  return images;
}

/** Code, place and message of a refusal. Other errors fail the test. */
export function refusal(run: () => unknown): { code: string; where: string; words: string } {
  try {
    run();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { code: error.code, where: error.where ?? "", words: error.message };
  }
  throw new Error("it was accepted");
}

export function object(apiVersion: string, kind: string, namespace: string | null, rest: JsonObject = {}): KubeObject {
  const metadata = { name: "till", ...(namespace === null ? {} : { namespace }) };
  return { apiVersion, kind, metadata, ...rest };
}

/** The same pod in each kind that runs pods, with the pointer of its spec. */
export const HOLDERS: Readonly<Record<string, { at: string; holds(spec: JsonObject): KubeObject }>> = {
  Pod: { at: "/spec", holds: (spec) => object("v1", "Pod", "shop", { spec }) },
  Deployment: {
    at: "/spec/template/spec",
    holds: (spec) => object("apps/v1", "Deployment", "shop", { spec: { template: { spec } } }),
  },
  StatefulSet: {
    at: "/spec/template/spec",
    holds: (spec) => object("apps/v1", "StatefulSet", "shop", { spec: { template: { spec } } }),
  },
  DaemonSet: {
    at: "/spec/template/spec",
    holds: (spec) => object("apps/v1", "DaemonSet", "shop", { spec: { template: { spec } } }),
  },
  ReplicaSet: {
    at: "/spec/template/spec",
    holds: (spec) => object("apps/v1", "ReplicaSet", "shop", { spec: { template: { spec } } }),
  },
  ReplicationController: {
    at: "/spec/template/spec",
    holds: (spec) => object("v1", "ReplicationController", "shop", { spec: { template: { spec } } }),
  },
  PodTemplate: { at: "/template/spec", holds: (spec) => object("v1", "PodTemplate", "shop", { template: { spec } }) },
  Job: {
    at: "/spec/template/spec",
    holds: (spec) => object("batch/v1", "Job", "shop", { spec: { template: { spec } } }),
  },
  CronJob: {
    at: "/spec/jobTemplate/spec/template/spec",
    holds: (spec) => object("batch/v1", "CronJob", "shop", { spec: { jobTemplate: { spec: { template: { spec } } } } }),
  },
};

/** Has a digest that the bundle does not list. */
export const OTHER = `registry.example/till@sha256:${"2".repeat(64)}`;

export function deployment(spec: JsonObject = {}, rest: JsonObject = {}): KubeObject {
  const pod = { containers: [{ name: "till", image: IMAGE }], ...spec };
  return object("apps/v1", "Deployment", "shop", { spec: { template: { spec: pod } }, ...rest });
}

/** The deployment after the overlay; the second file is the patch. */
export function overlaid(
  type: "strategic" | "json",
  patch: JsonObject,
  more: Partial<BundleManifest> = {},
  target = deployment(),
) {
  const overlays: BundleManifest["overlays"] = [{ sites: { ring: "lab" }, patch: "1-till.json", type }];
  const { apiVersion, kind, metadata } = target;
  const own = typeof patch["metadata"] === "object" ? (patch["metadata"] as JsonObject) : {};
  const file = { apiVersion, kind, ...patch, metadata: { ...metadata, ...own } } as KubeObject;
  return rendered([target, file], {}, { overlays, ...more });
}
