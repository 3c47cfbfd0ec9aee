/** This file converts Argo CD's hooks and sync waves into the phases of a bundle. */
import type { BundleManifest } from "../../../../shared/contract/documents/bundle-manifest.ts";
import { markValues } from "../../../../shared/kubernetes/keep-marks.ts";
import { type KubeObject, objectAt, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { matchesObject, type ObjectSelector } from "../../../../shared/kubernetes/object-selector.ts";
import { podTemplatesOf } from "../../../../shared/render/pod-template.ts";
import { takeName } from "../application.ts";

const HOOK = "argocd.argoproj.io/hook";
const WAVE = "argocd.argoproj.io/sync-wave";
const STAGES = ["presync", "sync", "postsync"];

export function waveOf({ metadata }: KubeObject): number {
  return Number.parseInt(String(objectAt(metadata, "annotations")[WAVE]), 10) || 0;
}

/** Returns -1 for an object that Argo CD does not apply in a sync that succeeds. */
export function stageOf({ metadata }: KubeObject): number {
  const hooks = markValues(String(objectAt(metadata, "annotations")[HOOK] ?? "sync"));
  return STAGES.findIndex((stage) => hooks.includes(stage));
}

/** The phases replace these annotations, about which each build would otherwise warn. */
export function withoutWaves(object: KubeObject): KubeObject {
  const { annotations: _, ...metadata } = object.metadata;
  const kept = Object.entries(objectAt(object.metadata, "annotations")).filter(
    ([name]) => name !== WAVE && !name.startsWith(HOOK),
  );
  return {
    ...object,
    metadata: { ...metadata, ...(kept.length > 0 && { annotations: Object.fromEntries(kept) }) },
  } as KubeObject;
}

/**
 * A phase has only one selector, so a wave may become several phases, with its workloads last.
 * `divided` names the waves whose workloads then start one after the other.
 */
export function phasesOf(objects: readonly KubeObject[]): {
  phases: NonNullable<BundleManifest["phases"]>;
  divided: string[];
} {
  const ordered = objects.toSorted((a, b) => stageOf(a) - stageOf(b) || waveOf(a) - waveOf(b) || rankOf(a) - rankOf(b));
  const waves = [
    ...Map.groupBy(ordered, (each) => `${STAGES[stageOf(each)]}-wave-${String(waveOf(each)).replace("-", "minus-")}`),
  ];
  const result: ReturnType<typeof phasesOf> = { phases: [], divided: [] };
  const names = new Set<string>();
  // The phase without a selector also gets the objects that later versions add.
  const rest = waves.find(([name]) => name === "sync-wave-0");
  let unselected = ordered;
  for (const wave of waves.length > 1 ? waves : []) {
    const [title, members] = wave;
    if (wave === rest) {
      if (wave !== waves.at(-1)) result.phases.push({ name: title });
      continue;
    }
    let withWorkloads = 0;
    for (const member of members) {
      if (!unselected.includes(member)) continue;
      const { apiVersion, kind, name, namespace } = refOf(member);
      const selected = (selector: ObjectSelector): KubeObject[] =>
        unselected.filter((each) => matchesObject(selector, refOf(each)));
      const remaining = unselected.filter((each) => members.includes(each));
      const whole = selected({ name }).length === remaining.length ? [{ name }] : [];
      const exact = { apiVersion, kind, name, namespace };
      const selector =
        [...whole, ...(selected({ kind }).length > 1 ? [{ kind }] : []), { kind, name }].find((each) =>
          selected(each).every((one) => members.includes(one)),
        ) ?? exact;
      if (selected(selector).some((each) => rankOf(each) > 0)) withWorkloads += 1;
      result.phases.push({ name: takeName(title, names, "-part-"), objects: selector });
      unselected = unselected.filter((each) => !matchesObject(selector, refOf(each)));
    }
    if (withWorkloads > 1) result.divided.push(title);
  }
  return result;
}

/** A workload needs its configuration, a Job may need a workload, and a webhook needs its Pods. */
function rankOf(object: KubeObject): number {
  if (/^(?:Job|APIService|\w+WebhookConfiguration)$/.test(object.kind)) return 2;
  return podTemplatesOf(object).length > 0 ? 1 : 0;
}
