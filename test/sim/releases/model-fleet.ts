import { applyMessage } from "../../../hub/fleet/apply-message.ts";
import { recordRestart } from "../../../hub/fleet/reconnects.ts";
import type { RolloutChange } from "../../../hub/rollout/requests/apply-file.ts";
import type { Labels } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { VERSION } from "../../../shared/version.ts";
import { memberOf, specOf, targetOf } from "../../hub/rollout/samples.ts";
import { TableHub } from "../../hub/rollout/tables/table-hub.ts";
import { ModelSite, type Timing } from "./model-site.ts";

/** The hub's real decisions, over sites that are only models. */
export class ModelFleet {
  readonly hub = new TableHub();
  readonly sites = new Map<string, ModelSite>();
  readonly withoutPower = new Set<string>();
  readonly timing: Timing;
  /** While the hub is down, it does not notice that a connection ends. */
  isHubDown = false;
  readonly #seed: number;
  readonly #newest = new Map<string, number>();

  constructor(labels: readonly Labels[], timing: Timing, otherBundles: readonly string[] = [], seed = 1) {
    [this.timing, this.#seed] = [timing, seed];
    for (const [index, each] of labels.entries()) {
      const id = `s-${index}`;
      this.hub.addSite(memberOf(id, each, { bundles: ["*"] }));
      this.hub.changeSite(id, {}, { agent: VERSION });
      this.sites.set(id, new ModelSite(otherBundles));
    }
  }

  /** Publishes the bundle's next version, names it in these files, and returns it. */
  release(bundle: string, files: Readonly<Record<string, object>>): string {
    const seq = (this.#newest.get(bundle) ?? 0) + 1;
    this.#newest.set(bundle, seq);
    const target = {
      ...targetOf(seq),
      floor: [1, 1] as [number, number],
      bundle,
      digest: sha256Hex(`${bundle} ${seq}`),
    };
    const { version, digest } = target;
    this.hub.publish(target);
    const changes = Object.entries(files).map(([name, file]): RolloutChange => {
      const seen = { name, commit: digest, sha256: sha256Hex(`${digest} ${this.#seed}`), version, refused: null };
      const order = { spec: specOf({ ...file, bundle, version }) };
      return { kind: "start", seen, target, order, wentUp: true, where: (pointer) => pointer };
    });
    this.hub.settle({ changes });
    const refusal = changes.map(({ seen }) => this.hub.files.get(seen.name)?.refused).find(Boolean);
    if (refusal) throw new Error(refusal);
    return version;
  }

  tick(ms: number): void {
    this.hub.now += ms;
    this.exchange(this.sites.keys());
  }

  /** These sites report. Sites answer their new assignments at once, until the hub has no more. */
  exchange(first: Iterable<string>): void {
    const { hub } = this;
    hub.news = [];
    let ids = [...new Set([...first, ...this.#withNewSets()])];
    do {
      for (const id of ids) this.cycle(id);
      hub.settle();
      ids = this.#withNewSets();
    } while (ids.length > 0);
  }

  cycle(id: string): void {
    const [{ hub }, model] = [this, this.sites.get(id) as ModelSite];
    const { site } = hub.member(id);
    const body = this.withoutPower.has(id) ? null : model.cycle(hub.sets.get(id)?.set, this.timing, hub.now);
    if (body !== null) {
      const heard = applyMessage(site, { kind: "report", body }, hub.now);
      hub.changeSite(id, {}, recordRestart(heard, site, hub.now));
    } else if (!model.isOnline && site.presence !== "offline" && !this.isHubDown && site.missingSince === undefined)
      hub.changeSite(
        id,
        {},
        applyMessage(site, { kind: "presence", body: { online: false, boot: site.boot ?? "" } }, hub.now),
      );
  }

  #withNewSets(): string[] {
    const ids: string[] = [];
    for (const [id, { isOnline, accepted }] of this.sites)
      if (isOnline && this.hub.sets.get(id)?.set !== accepted) ids.push(id);
    return ids;
  }
}
