import { existsSync } from "node:fs";
import { AppError } from "../../shared/errors.ts";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../shared/list-first.ts";
import { BUNDLE_LABEL } from "../../shared/render/render.ts";
import { ownerOf, SECRET } from "../identity/backup-secret.ts";
import { OTHER_SITE_FIX, otherSiteMessage } from "../join/other-site.ts";
import { readJoinFile } from "../join/read-config.ts";
import type { Kube } from "../kube/kube.ts";
import type { SourceOptions } from "./install-source.ts";

/** Objects of these kinds keep running, or hold data. */
const KINDS = [
  ...["Deployment", "StatefulSet", "DaemonSet"].map((kind) => ({ apiVersion: "apps/v1", kind })),
  { apiVersion: "batch/v1", kind: "CronJob" },
  { apiVersion: "v1", kind: "PersistentVolumeClaim" },
];
const LISTED_OBJECTS = 5;

/**
 * Checks that the cluster does not belong to another site, before the installer changes anything.
 * Throws `usage` if it does, and returns warnings otherwise. `--if-missing` keeps the agent anyway,
 * and its Job for k3s must not fail at each start, so it gets a warning too.
 */
export async function checkEarlierSite(
  kube: Pick<Kube, "get" | "list">,
  options: SourceOptions & { ifMissing?: boolean },
): Promise<string[]> {
  const owner = ownerOf(await kube.get(SECRET));
  if (owner === null) return await leftoverWarnings(kube);
  // With `--if-missing`, an installed site needs no join file, and may have deleted it.
  const { join } = options;
  const message = otherSiteMessage(owner, join !== undefined && existsSync(join) ? readJoinFile(join) : options);
  if (message === null) return [];
  if (options.ifMissing === true) return [`${message}: ${OTHER_SITE_FIX}`];
  throw new AppError("usage", `${message}; nothing was changed`, { where: join, fix: OTHER_SITE_FIX });
}

async function leftoverWarnings(kube: Pick<Kube, "list">): Promise<string[]> {
  const lists = await Promise.all(KINDS.map((kind) => kube.list(kind, { labels: BUNDLE_LABEL })));
  const names = lists
    .flatMap(({ objects }) => objects)
    .map(({ kind, metadata }) => {
      const bundle = objectAt(metadata, "labels")[BUNDLE_LABEL];
      return `${kind} ${String(metadata["namespace"])}/${metadata.name} of ${String(bundle)}`;
    });
  if (names.length === 0) return [];
  return [
    `This cluster has objects of an earlier agent: ${listFirst(names, LISTED_OBJECTS)}. They keep running, and the new site gets their data. If they are of another site, erase the machine first, as docs/sites/move-a-box.md describes.`,
  ];
}
