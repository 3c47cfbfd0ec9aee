import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { AppError } from "../../shared/errors.ts";
import { installsRelease, isHelmChart, releaseOf, shapesRelease } from "../../shared/kubernetes/helm-releases.ts";
import {
  formatRef,
  groupKindOf,
  identityOf,
  type KubeObject,
  type ObjectRef,
  objectAt,
  objectsAt,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import { mayDelete, mayDeleteClaimsOf, type PruneAllow, VOLUME_CLAIM } from "../../shared/render/data-protection.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import { chartOf, claimsOfRelease, keepInUpgrades, unlessForbidden } from "../apply/release-claims.ts";
import type { EventDraft } from "../hub-link/events.ts";
import type { Kube } from "../kube/kube.ts";
import type { BundleState } from "../store/store.ts";
import type { Evaluation } from "./evaluate.ts";
import type { PlanApplierDeps } from "./plan-applier.ts";

/** The agent may only list these claims, so it looks in its cycles, but not in each of them. */
const CHECK_EVERY_MS = 10_000;

type Claims = Record<string, ObjectRef>;

/**
 * Notices the loss of a volume claim that a StatefulSet or Helm release of the bundle has created.
 * The bundle's own claims need no tracking, because the agent creates them again itself.
 */
export class ClaimTracker {
  private readonly deps: PlanApplierDeps;
  private readonly recordEvent: (event: EventDraft) => void;
  private last = { moment: "", at: 0 };

  constructor(deps: PlanApplierDeps, recordEvent: (event: EventDraft) => void) {
    this.deps = deps;
    this.recordEvent = recordEvent;
  }

  /**
   * Call this before an update applies anything. `committed` returns the version that the update
   * replaces, whose claims count too. `isLast` means that another update is about to start, which
   * forgets the known claims. Returns true if the bundle's state has changed.
   */
  async check(
    state: BundleState,
    { desired, manifest }: Evaluation,
    committed: () => RenderedBundle | null,
    isLast = false,
  ): Promise<boolean> {
    const { store, kube, clock, log } = this.deps;
    const { digest, values, record } = state.running;
    const [moment, now] = [`${digest} ${values} ${record} ${state.state} ${isLast}`, clock.monotonic()];
    if (moment === this.last.moment && now < this.last.at + CHECK_EVERY_MS) return false;
    if (store.diskFailure() !== null) return false;
    const known = state.claims ?? {};
    const objects = [...((state.state === "applying" && committed()?.objects) || []), ...desired.objects];
    const owners = new Map(
      objects.flatMap((each) => (createsClaims(each.ref) ? [[formatRef(each.ref), each.object]] : [])),
    );
    // A rollback deletes a release that the failed version has installed, with its claims.
    const isNew = (owner: KubeObject) =>
      state.state !== "committed" && state.newReleases?.includes(identityOf(refOf(owner))) === true;
    let found: { claims: Claims; lost: ObjectRef[] };
    try {
      const tracked = [...owners.values()].filter((owner) => !isNew(owner));
      found = await readClaims(tracked, desired, known, manifest.prune.allow ?? [], kube);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      log.debug({ bundle: state.bundle, words: error.message }, "the volume claims cannot be listed");
      return false;
    }
    this.last = { moment, at: now };
    if (equalJson(found.claims, known)) return false;
    const lost = found.lost
      .map(formatRef)
      .filter((name) => !desired.objects.some(({ ref }) => formatRef(ref) === name));
    store.transaction("claims.track", () => {
      const current = store.bundleState(state.bundle) ?? state;
      store.saveBundleState({
        ...current,
        claims: found.claims,
        ...(lost.length > 0 && { lostClaim: blamedRevision(state) }),
      });
      for (const object of lost) this.recordEvent({ kind: "drift", object, words: "the volume claim was deleted" });
    });
    return true;
  }
}

/** A claim that is lost during or after a rollback counts against the version that has failed. */
function blamedRevision({ state, running, failed }: BundleState): NonNullable<BundleState["lostClaim"]> {
  const { digest, values } = (["reverting", "reverted", "stuck"].includes(state) && failed.at(-1)) || running;
  return { digest, values };
}

function createsClaims(ref: ObjectRef): boolean {
  return shapesRelease(ref) || groupKindOf(ref) === "StatefulSet.apps";
}

/**
 * Returns the claims that `allow` does not give up, and the known claims that are gone. On the way,
 * it keeps Helm from deleting the former.
 */
async function readClaims(
  owners: readonly KubeObject[],
  desired: RenderedBundle,
  known: Claims,
  allow: PruneAllow,
  kube: Kube,
): Promise<{ claims: Claims; lost: ObjectRef[] }> {
  const lists = new Map<string, readonly KubeObject[] | undefined>();
  const listIn = async (namespace: string) => {
    if (!lists.has(namespace))
      lists.set(namespace, (await unlessForbidden(kube.list(VOLUME_CLAIM, { namespace })))?.objects);
    return lists.get(namespace);
  };
  const [claims, lost]: [Claims, ObjectRef[]] = [{}, []];
  for (const object of owners) {
    const isOwnChart = (other: KubeObject) =>
      formatRef(refOf(other)) === formatRef({ ...refOf(object), kind: "HelmChart" });
    if (object.kind === "HelmChartConfig" && owners.some(isOwnChart)) continue;
    const owner = await chartOf(object, kube);
    const ref = refOf(owner);
    const release = installsRelease(owner) ? releaseOf(owner) : null;
    const prefixes = objectsAt(objectAt(owner, "spec"), "volumeClaimTemplates").map(
      (template) => `${String(objectAt(template, "metadata")["name"])}-${ref.name}`,
    );
    if (release === null && prefixes.length === 0) continue;
    const all = release
      ? await claimsOfRelease(release, kube)
      : (await listIn(ref.namespace))?.filter(({ metadata }) => prefixes.includes(metadata.name.replace(/-\d+$/, "")));
    for (const claim of (all ?? []).filter((each) => !isDeleted(each) && !isTemporary(each))) {
      const isProtected = !mayDeleteClaimsOf(ref, allow, release?.namespace) && !mayDelete(refOf(claim), allow);
      if (isProtected) claims[String(claim.metadata["uid"])] = refOf(claim);
      // If the bundle takes the claim over, the mark would block a prune that it allows later.
      const isTaken = desired.objects.some((each) => formatRef(each.ref) === formatRef(refOf(claim)));
      if (isHelmChart(ref)) await keepInUpgrades(claim, isProtected && !isTaken, kube);
    }
  }
  for (const [uid, ref] of Object.entries(known)) {
    if (uid in claims) continue;
    const listed = await listIn(ref.namespace);
    if (listed?.some((claim) => claim.metadata["uid"] === uid && !isDeleted(claim)) ?? true) claims[uid] = ref;
    else lost.push(ref);
  }
  return { claims, lost };
}

function isDeleted({ metadata }: KubeObject): boolean {
  return metadata["deletionTimestamp"] !== undefined;
}

/** An ephemeral volume ends with its Pod, and Helm creates a hook again for each upgrade. */
function isTemporary({ metadata }: KubeObject): boolean {
  const isOfPod = objectsAt(metadata, "ownerReferences").some(({ kind }) => kind === "Pod");
  return isOfPod || "helm.sh/hook" in objectAt(metadata, "annotations");
}
