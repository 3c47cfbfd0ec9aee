import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
import { sealValue } from "../../../shared/crypto/sealed-value.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { RERUN_ANNOTATION } from "../../../shared/render/job-reruns.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { box } from "../../support/secrets.ts";

/**
 * A bundle with a password. The Job `make-user` writes it into a server, and the Job `migrate` only
 * logs in with it. Each version has a ConfigMap of its own, which the next version prunes.
 */
export const PASSWORD_BUNDLE = {
  objectsOf,
  rules: {
    health: { holdFor: "1h", deadline: "100h" },
    secretVariables: ["PASSWORD"],
    phases: [{ name: "login", objects: { kind: "Secret" } }, { name: "rest" }],
  } satisfies Partial<BundleManifest>,
};

function objectsOf(seq: number): KubeObject[] {
  const annotations = { seq: String(seq) };
  const env = [{ name: "PASSWORD", valueFrom: { secretKeyRef: { name: "login", key: "password" } } }];
  const job = (name: string, runsAgain: boolean): KubeObject => ({
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name, namespace: "shop", annotations: { [RERUN_ANNOTATION]: String(runsAgain) } },
    spec: {
      backoffLimit: 0,
      template: {
        metadata: { labels: { app: name, "skerry.dev/test": "stuck" }, annotations },
        spec: { restartPolicy: "Never", containers: [{ name: "main", image: IMAGE, env }] },
      },
    },
  });
  return [
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "login", namespace: "shop" },
      stringData: { password: "${PASSWORD}" },
    },
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name: `only-${seq}`, namespace: "shop" } },
    job("make-user", true),
    job("migrate", false),
  ];
}

/** Each record has a password of its own. */
export function recordWithPassword(number: number): Partial<SiteRecord> {
  const place = { site: "s-1", bundle: "pos", name: "PASSWORD" };
  const sealed = sealValue(`password ${number}`, place, box.recipient, Buffer.alloc(32));
  const values = { PASSWORD: { entry: String(number), sealed } };
  return { number, values: withSecrets({}, { number, bundles: { pos: { values } } }) };
}
