import { compareVersionOrder } from "../../shared/contract/documents/schema-types.ts";
import type { WantedImages } from "../features/images/image-keeper.ts";
import type { ImageLoop } from "../features/images/image-loop.ts";
import { type ImageState, isMissing, PRESENT } from "../features/images/image-state.ts";
import { neededImages } from "../features/images/needed-images.ts";
import type { EventDraft } from "../hub-link/events.ts";
import type { BundleImageState } from "../hub-link/report.ts";
import { type RevisionKey, revisionKey } from "../sources/rendered-bundles.ts";
import type { Trust } from "../sources/trust.ts";
import type { BundleState } from "../store/store.ts";
import type { DesiredState } from "../target/desired-state.ts";
import { isUrgent } from "../target/start-checks.ts";
import { type BundleResolver, mayStillStart } from "./bundle-resolver.ts";

interface BundleImagesDeps {
  /**
   * This is undefined for an agent outside of the cluster, which has no image of its own for holder
   * Pods.
   */
  imageLoop: Pick<ImageLoop, "stateOf"> | undefined;
  resolver: Pick<BundleResolver, "content" | "committed">;
  recordEvent(event: EventDraft): void;
}

type RevisionImages = Pick<WantedImages, "workloads" | "sizes">;

const UNCHECKED: ImageState = { state: "downloading", message: "checking which images the nodes have" };

/**
 * Tracks which revisions of one bundle need their images on the nodes, and how far the downloads
 * are.
 */
export class BundleImages {
  private readonly bundle: string;
  private readonly deps: BundleImagesDeps;
  /** The images are cached by revision, so that the previous revision need not stay rendered. */
  private readonly images = new Map<string, RevisionImages>();
  private next: readonly DesiredState[] = [];
  private refusedDigests: readonly string[] = [];

  constructor(bundle: string, deps: BundleImagesDeps) {
    this.bundle = bundle;
    this.deps = deps;
  }

  stateOf(revision: RevisionKey, trust: Trust): ImageState {
    const { imageLoop } = this.deps;
    if (imageLoop === undefined || this.imagesOf(revision, trust).workloads.length === 0) return PRESENT;
    return imageLoop.stateOf(revisionKey(revision)) ?? UNCHECKED;
  }

  /**
   * A first version that creates its own namespace can download its images only after it has
   * started.
   */
  isFirstDownload(state: BundleState | null, trust: Trust): boolean {
    if (state === null || state.committed !== null || state.state === "failed") return false;
    return this.stateOf(state.running, trust).state === "downloading";
  }

  /**
   * `desired` has the revisions that the site is to run and to prepare. `reported` has only the
   * image states that are worth reporting.
   */
  update(
    state: BundleState | null,
    desired: readonly DesiredState[],
    trust: Trust,
  ): { wanted: WantedImages[]; reported: BundleImageState[] } {
    this.next = this.nextRevisions(state, desired, trust);
    const kept = state === null ? [] : this.keptRevisions(state, trust);
    const isSpare = (revision: RevisionKey): boolean => revision !== state?.running && revision !== state?.committed;
    const wanted = [...kept, ...this.next].map((revision, index) => ({
      key: revisionKey(revision),
      bundle: this.bundle,
      ...this.imagesOf(revision, trust),
      isNext: index >= kept.length,
      isEmergency: this.next[index - kept.length]?.isEmergency === true,
      isSpare: index < kept.length && isSpare(revision),
      isUrgent: index >= kept.length && isUrgent(revision as DesiredState, state),
    }));
    for (const known of this.images.keys()) if (!wanted.some(({ key }) => key === known)) this.images.delete(known);

    const describe = (revision: RevisionKey): BundleImageState => ({
      bundle: this.bundle,
      digest: revision.digest,
      ...this.stateOf(revision, trust),
    });
    const reported = this.next.map(describe).filter(isMissing);
    const running = state === null ? null : describe(state.running);
    if (running !== null && (running.state === "unprotected" || this.isFirstDownload(state, trust)))
      reported.push(running);
    this.recordRefusals(reported);
    return { wanted, reported };
  }

  private keptRevisions(state: BundleState, trust: Trust): RevisionKey[] {
    const isRemoved = this.deps.resolver.committed(state, trust) === null;
    const before = isRemoved ? [] : [state.previous, state.earlier];
    return [state.running, state.committed, ...before].filter((revision) => revision != null);
  }

  /**
   * A download continues when the hub withdraws a version because of a pause or a closed window.
   */
  private nextRevisions(state: BundleState | null, desired: readonly DesiredState[], trust: Trust): DesiredState[] {
    const mayStart = (revision: DesiredState): boolean =>
      !revision.ended && revision.onDisk?.inScope === true && (state === null || mayStillStart(state, revision));
    const next = desired.filter(mayStart);
    if (next.length > 0 || desired.some(({ ended, digest }) => ended && digest !== state?.running.digest)) return next;
    const isNewer = ({ pair }: DesiredState): boolean =>
      state === null || compareVersionOrder(pair, state.running.pair) > 0;
    return this.next.filter(
      (revision) => isNewer(revision) && mayStart(revision) && this.stateOf(revision, trust).state !== "refused",
    );
  }

  private recordRefusals(reported: readonly BundleImageState[]): void {
    const refused = reported.filter(({ state }) => state === "refused");
    for (const { digest, message } of refused) {
      if (!this.refusedDigests.includes(digest))
        this.deps.recordEvent({ kind: "refused", digest, code: "image", words: message });
    }
    this.refusedDigests = refused.map(({ digest }) => digest);
  }

  private imagesOf(revision: RevisionKey, trust: Trust): RevisionImages {
    const known = this.images.get(revisionKey(revision));
    if (known !== undefined) return known;
    const content = this.deps.resolver.content(revision, trust);
    if (content === null || "renderError" in content) return { workloads: [], sizes: {} };
    const images = { workloads: neededImages(content.rendered), sizes: content.manifest.source.inputs };
    this.images.set(revisionKey(revision), images);
    return images;
  }
}
