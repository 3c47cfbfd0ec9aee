import { objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { ConfigMapCluster, labelOf, type Write } from "./cluster.ts";
import { MovingSite } from "./site.ts";
import { BUNDLES, type BundleName, bundleOf, MOVED, VERSIONS, type VersionName } from "./versions.ts";

/** A version's name assigns that version. An update stays under way until the next `wait`. */
export const ACTIONS = [
  ...(Object.keys(VERSIONS) as VersionName[]),
  "pos fails",
  "printer fails",
  "wait",
  "offline",
  "back after weeks",
  "restart",
  "lost disk",
  "other order",
] as const;
export type Action = (typeof ACTIONS)[number];

/** This is longer than the deadline of an update and its rollback together. */
const REST_SECONDS = 14;
const WEEKS_MS = 21 * 86_400_000;

/**
 * Plays a sequence on a new machine, and returns the first breach of the promises of a move, or
 * null. The verdict comes from what people did, what the cluster holds, and what the site reports.
 */
export async function playMove(actions: readonly Action[]): Promise<string | null> {
  const play = new Play();
  await play.site.restart();
  for (const action of [...actions, "back after weeks", "wait"] as const) await play.act(action);
  await play.checkHealing();
  await play.site.close();
  return play.breaches[0] ?? null;
}

class Play {
  readonly breaches: string[] = [];
  private readonly cluster = new ConfigMapCluster((write) => this.checkWrite(write));
  readonly site = new MovingSite(this.cluster);
  private readonly assigned = new Map<BundleName, { version: VersionName; run: string }>();
  private delivered = new Map(this.assigned);
  /** The version of each bundle that was healthy at the last rest, since the disk is there. */
  private readonly committed = new Map<BundleName, VersionName>();
  /** The bundles whose delivered version was made to fail. */
  private readonly failed = new Set<BundleName>();
  private isOffline = false;
  private isResting = false;
  private isReversed = false;
  private runs = 0;
  private writes = 0;
  /** Who has the object if `pos 1` runs beside a copy in `printer`. Null means either bundle. */
  private withoutConsent: "pos" | null = null;

  async act(action: Action): Promise<void> {
    switch (action) {
      case "pos fails":
      case "printer fails":
        return await this.fail(action === "pos fails" ? "pos" : "printer");
      case "wait":
        return await this.rest();
      case "offline":
        this.isOffline = true;
        return;
      case "back after weeks":
        if (!this.isOffline) return;
        this.isOffline = false;
        await this.rest();
        await this.site.restart({ offMs: WEEKS_MS });
        break;
      case "restart":
        return await this.site.restart();
      case "lost disk":
        this.committed.clear();
        this.failed.clear();
        this.cluster.refused.clear();
        this.withoutConsent = null;
        return await this.site.restart({ losesDisk: true });
      case "other order":
        this.isReversed = !this.isReversed;
        break;
      default:
        this.runs += 1;
        this.assigned.set(bundleOf(action), { version: action, run: `run-${this.runs}` });
    }
    if (!this.isOffline) await this.deliver();
  }

  /** An object without an owner would keep a manual change. */
  async checkHealing(): Promise<void> {
    const object = this.cluster.objects.get(MOVED);
    if (object === undefined || this.expectedOwners().length === 0) return;
    this.cluster.save({ ...object, data: { from: "a person" } });
    await this.rest();
  }

  private async deliver(): Promise<void> {
    for (const [bundle, { version, run }] of this.assigned) {
      if (this.delivered.get(bundle)?.run === run) continue;
      this.failed.delete(bundle);
      this.cluster.refused.delete(version);
    }
    this.delivered = new Map(this.assigned);
    const order = this.isReversed ? BUNDLES.toReversed() : BUNDLES;
    await this.site.assign(order.flatMap((bundle) => this.assigned.get(bundle) ?? []));
  }

  /** The update that is under way loses an object, and the cluster refuses to take it again. */
  private async fail(bundle: BundleName): Promise<void> {
    const version = this.running(bundle);
    if (version === undefined || version === this.committed.get(bundle)) return;
    this.failed.add(bundle);
    this.cluster.refused.add(version);
    this.cluster.delete(bundle);
    await this.site.pass(0);
  }

  private running(bundle: BundleName): VersionName | undefined {
    const marker = this.cluster.objects.get(bundle);
    return marker && (objectAt(marker, "data")["version"] as VersionName);
  }

  private checkWrite({ verb, name, bundle }: Write): void {
    if (name !== MOVED) return;
    this.writes += 1;
    if (verb === "delete") {
      const other = bundle === "pos" ? "printer" : "pos";
      // During a rest, the other bundle may have committed its running version by now.
      const rollback = this.isResting ? undefined : this.committed.get(other);
      const needing = [this.running("pos"), this.running("printer"), rollback].find(hasCopy);
      if (needing !== undefined) this.breaches.push(`deleted: ${bundle} deletes the object, which ${needing} has`);
    } else if (bundle === "printer" && this.committed.get("pos") === "pos 1" && this.withoutConsent === "pos") {
      // The site commits the next version of pos at some moment of a rest.
      if (this.running("pos") === "pos 1") this.breaches.push("taken: printer applies the object without consent");
    }
  }

  private async rest(): Promise<void> {
    this.isResting = true;
    await this.site.pass(REST_SECONDS);
    this.isResting = false;
    const before = this.writes;
    await this.site.pass(2);
    if (this.writes > before) this.breaches.push("two owners: the object is applied again and again");
    for (const [bundle, { version }] of this.delivered) {
      const expected = this.failed.has(bundle) ? this.committed.get(bundle) : version;
      if (expected === undefined) continue;
      const state = this.site.reported().get(bundle) ?? "nothing";
      if (this.running(bundle) !== expected || !/^(committed|reverted), healthy/.test(state))
        this.breaches.push(`held up: ${expected} should run, but ${this.running(bundle)} does, as "${state}"`);
      if (bundle === "pos" && VERSIONS[this.committed.get(bundle) ?? "pos 1"] === "annotated")
        this.withoutConsent = "pos";
      this.committed.set(bundle, expected);
    }
    this.checkOwner();
  }

  private checkOwner(): void {
    const owners = this.expectedOwners();
    const object = this.cluster.objects.get(MOVED);
    const [label, from] = object === undefined ? [] : [labelOf(object), objectAt(object, "data")["from"]];
    if (owners.length > 0 && !owners.some((owner) => owner === from && bundleOf(owner) === label))
      this.breaches.push(`wrong owner: the object should be that of ${owners.join(" or ")}, but is that of ${from}`);
    if (this.committed.get("pos") !== "pos 1") this.withoutConsent = null;
    else if (label === "pos") this.withoutConsent = "pos";
  }

  /** Returns the versions whose copy may be in the cluster at rest. */
  private expectedOwners(): VersionName[] {
    const [giver, receiver] = BUNDLES.map((bundle) => this.committed.get(bundle));
    // A first version that has failed stays in the cluster, because there is none to roll back to.
    const [firstOfGiver, firstOfReceiver] = BUNDLES.map((bundle) =>
      this.committed.has(bundle) ? undefined : this.delivered.get(bundle)?.version,
    );
    if (hasCopy(firstOfGiver)) return [firstOfGiver, receiver, firstOfReceiver].filter(hasCopy);
    if (!hasCopy(giver)) return [receiver ?? firstOfReceiver].filter(hasCopy);
    if (!hasCopy(receiver)) return [giver];
    if (VERSIONS[giver] === "annotated") return [receiver];
    return this.withoutConsent === "pos" ? [giver] : [giver, receiver];
  }
}

function hasCopy(version: VersionName | undefined): version is VersionName {
  return version !== undefined && VERSIONS[version] !== "none";
}
