import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { executePlan } from "../../agent/apply/execute-plan.ts";
import { dryRunBundle } from "../../agent/features/dry-run/dry-run-bundle.ts";
import { connect } from "../../agent/kube/connect.ts";
import type { Kube } from "../../agent/kube/kube.ts";
import { LiveState } from "../../agent/observe/live-state.ts";
import { tuneMemory } from "../../agent/process/memory-tuning.ts";
import { countRequests, newCounters } from "../../agent/status/counters.ts";
import { sqliteStore } from "../../agent/store/sqlite.ts";
import { noJournal } from "../../shared/ports.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { imagesOf, pinnedDigest } from "../../shared/render/images.ts";
import { KINDS, planned } from "../agent/plan/sample.ts";
import { findBinaries } from "../k8s/binaries.ts";
import { startControlPlane } from "../k8s/cluster.ts";
import type { SiteAccess } from "../k8s/sites.ts";
import { until } from "../lab/demo/stage.ts";
import { rendered } from "../shared/render/sample.ts";
import { quiet } from "../support/quiet-log.ts";
import { box, fingerprint } from "../support/secrets.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";
import { manyObjects } from "./forty.ts";

const run = promisify(execFile);
/** The objects without their namespace, which must exist for a dry run. */
const OBJECTS = manyObjects(501).slice(1);
const IMAGES = OBJECTS.flatMap(imagesOf).map(({ image }) => ({ ref: image, digest: pinnedDigest(image) ?? "" }));
const BUNDLE = rendered(OBJECTS, { namespaces: ["*"], kinds: KINDS }, { images: IMAGES });
const NAMESPACE = { apiVersion: "v1", kind: "Namespace", namespace: "", name: "bench" };

/**
 * Applies 500 objects on Kubernetes with `kubectl apply --server-side` and with the agent
 * (plan, inventory, apply), in turns. Then again without a change, and as a dry run.
 */
export async function apply(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { runs: { type: "string", default: "3" } } });
  const before = machine();
  const runs = Number(values.runs);
  const { kubectl } = await findBinaries();
  const plane = await startControlPlane({ sites: 1 });
  const folder = mkdtempSync(join(tmpdir(), "skerry-apply-"));
  tuneMemory();
  try {
    const [site] = plane.sites;
    if (site === undefined) throw new Error("no site");
    const file = join(folder, "objects.json");
    writeFileSync(file, OBJECTS.map((object) => JSON.stringify(object)).join("\n---\n"));
    const theirs = { first: [] as number[], again: [] as number[] };
    const ours = { first: [] as number[], again: [] as number[], dry: [] as number[], requests: [] as number[] };
    for (let each = 0; each < runs; each += 1) {
      await withNamespace(site, async () => {
        for (const which of ["first", "again"] as const)
          theirs[which].push(await timed(() => run(kubectl, applyBy(site, file))));
      });
      await withNamespace(site, async () => {
        const found = await byOurselves(site, join(folder, `${each}.db`));
        for (const which of ["first", "again", "dry", "requests"] as const) ours[which].push(found[which]);
      });
    }
    const peer = { name: "kubectl apply --server-side", value: percentile(theirs.first, 0.5) };
    const peerAgain = { name: "kubectl apply --server-side", value: percentile(theirs.again, 0.5) };
    const both = ours.first.map((ms, index) => ms + (ours.dry[index] ?? 0));
    return {
      name: "apply",
      machine: before,
      runs,
      figures: [
        figureOf("500 objects, first", "ms", ours.first, { peer, goal: { of: "median", atMost: 0.55 * peer.value } }),
        figureOf("dry run of all, and then first", "ms", both, { peer, goal: { of: "median", atMost: peer.value } }),
        figureOf("500 objects, again", "ms", ours.again, { peer: peerAgain }),
        figureOf("requests, again", "requests", ours.requests, { goal: { of: "max", atMost: 0 } }),
      ],
    };
  } finally {
    rmSync(folder, { recursive: true });
    await plane.stop();
  }
}

function applyBy({ kubeconfig }: SiteAccess, file: string): string[] {
  return ["--kubeconfig", kubeconfig, "apply", "--server-side", "--field-manager=skerry", "-f", file];
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const started = performance.now();
  await work();
  return performance.now() - started;
}

async function withNamespace(site: SiteAccess, work: () => Promise<void>): Promise<void> {
  const kube = await connect({ kubeconfig: site.kubeconfig });
  const metadata = { name: NAMESPACE.name };
  const { object } = await kube.apply(
    { apiVersion: "v1", kind: "Namespace", metadata },
    { manager: "bench", force: true, dryRun: false },
  );
  await work();
  await kube.remove(NAMESPACE, { uid: String(object.metadata["uid"]), propagation: "Background" });
  await until("the namespace is gone", 120_000, async () => (await kube.get(NAMESPACE)) === null);
  kube.close();
}

async function byOurselves(
  site: SiteAccess,
  file: string,
): Promise<{ first: number; again: number; dry: number; requests: number }> {
  const tally = newCounters();
  // Token and CA come from files, as in a pod.
  const { server, caFile } = site;
  const tokenFile = `${file}.token`;
  writeFileSync(tokenFile, site.agentToken);
  const connection = await connect({ server, caFile, tokenFile });
  const kube = countRequests(connection, tally);
  const cache = sqliteStore({ file, journal: noJournal });
  const live = new LiveState({
    kube: connection,
    clock: systemClock,
    random: Math.random,
    log: quiet,
    onChange: () => {},
    fingerprint,
  });
  live.watchKinds(BUNDLE.objects.map(({ ref }) => ref));
  const seen = () => until("all kinds are seen", 60_000, async () => live.view().unseen.size === 0);
  try {
    await seen();
    const dry = await timed(() => dryRun(kube, live));
    const stage = () => pass({ kube, cache, live });
    const first = await timed(stage);
    if (cache.inventory(BUNDLE.bundle).some(({ state }) => state !== "applied")) throw new Error("not all are applied");
    tally.requests.clear();
    const again = await timed(stage);
    return { first, again, dry, requests: [...tally.requests.values()].reduce((sum, count) => sum + count, 0) };
  } finally {
    live.close();
    connection.close();
    cache.close();
  }
}

async function dryRun(kube: Kube, live: LiveState): Promise<void> {
  const manifest = { prune: { share: "100%" } } as Parameters<typeof dryRunBundle>[0]["manifest"];
  const found = await dryRunBundle({
    manifest,
    desired: BUNDLE,
    running: null,
    live: live.view(),
    inventory: [],
    jobs: { run: true, records: [] },
    committed: null,
    others: new Map(),
    kube,
    isCancelled: () => false,
  });
  const answered = found.changes.filter(({ action }) => action === "create" || action === "change");
  if (answered.length < OBJECTS.length) throw new Error(`only ${answered.length} were tried: ${found.retryReason}`);
}

async function pass({ kube, cache, live }: { kube: Kube; cache: ReturnType<typeof sqliteStore>; live: LiveState }) {
  const steps = planned(BUNDLE, { live: live.view(), inventory: cache.inventory(BUNDLE.bundle) });
  const hands = {
    kube,
    store: cache,
    live,
    fingerprint,
    boxKey: box,
    journal: noJournal,
    recordJobs: () => {},
    recordOrigin: () => {},
    recordPruned: () => {},
    mayHeal: () => true,
    recordHeal: () => {},
    leaveDrifted: () => false,
    recordEvents: () => {},
  };
  const failures = await executePlan(steps, hands, () => false);
  if (failures[0] !== undefined) throw new Error(`${failures[0].object}: ${failures[0].error.message}`);
}
