import { applyMessage } from "../../../hub/fleet/apply-message.ts";
import { factsOfBundle } from "../../../hub/rollout/facts/bundle-facts.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import type { RolloutChange } from "../../../hub/rollout/requests/apply-file.ts";
import { applyVerb } from "../../../hub/rollout/requests/apply-verb.ts";
import type { RunState } from "../../../hub/rollout/step.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { Labels } from "../../../shared/documents/schema-types.ts";
import { VERSION } from "../../../shared/version.ts";
import { memberOf, specOf, targetOf } from "../../hub/rollout/samples.ts";
import { TableHub } from "../../hub/rollout/tables/table-hub.ts";
import { ModelSite, type Timing } from "./model-site.ts";

/** The hub's real decisions, over sites that are only models. */
export class ModelFleet {
  readonly hub = new TableHub();
  readonly sites = new Map<string, ModelSite>();
  readonly #timing: Timing;
  readonly #newest = new Map<string, number>();

  constructor(labels: readonly Labels[], timing: Timing) {
    this.#timing = timing;
    for (const [index, each] of labels.entries()) {
      const id = `s-${index}`;
      this.hub.addSite(memberOf(id, each, { bundles: ["*"] }));
      this.hub.changeSite(id, {}, { agent: VERSION });
      this.sites.set(id, new ModelSite());
    }
  }

  /** Publishes the bundle's next version, names it in these files, and returns it. */
  release(bundle: string, files: Readonly<Record<string, object>>): string {
    const seq = (this.#newest.get(bundle) ?? 0) + 1;
    this.#newest.set(bundle, seq);
    const target = { ...targetOf(seq), bundle, digest: sha256Hex(`${bundle} ${seq}`) };
    const { version, digest } = target;
    this.hub.publish(target);
    const changes = Object.entries(files).map(([name, file]): RolloutChange => {
      const seen = { name, commit: digest, sha256: digest, version, refused: null };
      const order = { spec: specOf({ ...file, bundle, version }) };
      return { kind: "start", seen, target, order, wentUp: true, where: (pointer) => pointer };
    });
    this.hub.settle({ changes });
    return version;
  }

  tick(ms: number): readonly RunState[] {
    const { hub } = this;
    hub.now += ms;
    hub.news = [];
    for (const [id, model] of this.sites) {
      const { site } = hub.member(id);
      const body = model.cycle(hub.sets.get(id)?.set, this.#timing, hub.now);
      if (body !== null) hub.changeSite(id, {}, applyMessage(site, { kind: "report", body }, hub.now));
      else if (!model.isOnline && site.presence !== "offline")
        hub.changeSite(id, {}, { presence: "offline", offlineAt: hub.now });
    }
    hub.settle();
    return hub.decision?.states ?? [];
  }

  promote(run: Run): void {
    const { hub } = this;
    const facts = factsOfBundle(run.target.bundle, hub.state(), hub.now);
    hub.settle({
      runs: [applyVerb(hub.run(run.id), { verb: "promote", who: "ada", reason: "test" }, facts, hub.fleet).run],
    });
  }
}
