/**
 * This file reads the clusters that are registered in Argo CD, and keeps none of their credentials.
 */

import * as z from "zod/mini";
import { labels } from "../../../../shared/contract/documents/schema-types.ts";
import { validate } from "../../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../../shared/errors.ts";
import { isSecret } from "../../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../../shared/yaml/yaml-documents.ts";
import { entriesOf } from "../old/encrypted.ts";
import { objectsIn } from "../old/files.ts";
import type { ArgoCluster } from "../old/repository.ts";

export const LIST_FIX = "save the output of `argocd cluster list -o json`, and add `--clusters FILE`";
export const SECRET_TYPE = "argocd.argoproj.io/secret-type";
export const LOCAL_CLUSTER = "in-cluster";
const LOCAL_SERVER = "https://kubernetes.default.svc";

const schema = z.object({
  name: z.string(),
  server: z.string(),
  project: z._default(z.string(), ""),
  labels: z._default(labels, {}),
  annotations: z._default(z.record(z.string(), z.coerce.string()), {}),
});

/** The text is the output of `argocd cluster list`, or has Argo CD's cluster Secrets. */
export function readClusterList(text: string, where: string): ArgoCluster[] {
  const documents = documentsOf(text, where);
  const secrets = documents.flatMap(objectsIn).filter(isSecret);
  const entries = secrets.map((each) => ({ ...each.metadata, ...Object.fromEntries(entriesOf(each)) }));
  const clusters = validate(z.array(schema), secrets.length > 0 ? entries : documents.flat(), where);
  if (clusters.length === 0) throw new AppError("schema", "the file lists no cluster", { where, fix: LIST_FIX });
  // Argo CD's own cluster needs no Secret, and then has no labels.
  const local =
    secrets.length > 0 && !clusters.some(isLocal) ? [schema.parse({ name: LOCAL_CLUSTER, server: LOCAL_SERVER })] : [];
  return [...clusters, ...local].map((each) =>
    isLocal(each) && each.name === LOCAL_CLUSTER && Object.keys(each.labels).length === 0
      ? each
      : { ...each, labels: { ...each.labels, [SECRET_TYPE]: "cluster" } },
  );
}

function documentsOf(text: string, where: string): unknown[] {
  try {
    return readYamlAsKubectl(text, where).documents.map(({ value }) => value);
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== "malformed") throw error;
    // The parser's message could quote a token.
    throw new AppError("malformed", "the file is neither YAML nor JSON", { where: error.where, fix: LIST_FIX });
  }
}

export function isLocal({ server }: { server: string }): boolean {
  return server.startsWith(LOCAL_SERVER);
}

/** Returns the name of an Application's cluster, or undefined for the one in which Argo CD runs. */
export function targetOf(clusters: readonly ArgoCluster[], name = "", server = ""): string | undefined {
  const address = (url: string): string => url.replace(/\/$/, "");
  const found = clusters.find((each) => (name === "" ? address(each.server) === address(server) : each.name === name));
  if (isLocal(found ?? { server }) || name === LOCAL_CLUSTER) return undefined;
  return found?.name || name || address(server).replaceAll(/^https?:\/\/|:6?443$/g, "") || undefined;
}
