import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { OwnerSettings } from "../../shared/contract/messages/owner.ts";
import type { Clock } from "../../shared/ports.ts";
import { Approvals } from "../features/hold/approvals.ts";
import { oneLine } from "../features/hold/hold-files.ts";
import type { Upcoming } from "../reconcile/waiting-updates.ts";
import type { ApprovalAnswer, ApprovalRequest } from "../status/status.ts";
import type { AgentStore } from "../store/store.ts";
import { type OwnerState, ownerWindow } from "../target/owner-rules.ts";
import type { TrustedTime } from "../target/trusted-time.ts";

interface SiteOwnerDeps {
  dataDir: string;
  store: AgentStore;
  clock: Clock;
  time(): TrustedTime;
  holdMessage(): string | null;
  waitingUpdates(): readonly Upcoming[];
  onChange(): void;
}

/** Collects the decisions of the site's owner: the settings, the hold and the approvals. */
export class SiteOwner {
  private readonly settings: OwnerSettings;
  private readonly deps: SiteOwnerDeps;
  private readonly approvals: Approvals;

  constructor(settings: OwnerSettings, deps: SiteOwnerDeps) {
    this.settings = settings;
    this.deps = deps;
    this.approvals = new Approvals(deps.dataDir);
  }

  readonly state = (): OwnerState => {
    const { settings, deps, approvals } = this;
    return {
      settings,
      window: ownerWindow(settings, deps.time()),
      hold: deps.holdMessage(),
      approvals: approvals.all(),
    };
  };

  /** Only the version that waits can be approved, so nobody approves what they have not seen. */
  approve({ bundle, version, who: name }: ApprovalRequest): ApprovalAnswer {
    const { store, clock, waitingUpdates, onChange } = this.deps;
    const waiting = waitingUpdates().map((each) => ({ ...each, name: `${each.bundle}@${each.approval.version}` }));
    const found = waiting.find((each) => each.name === `${bundle}@${version}`);
    if (found === undefined) {
      const others = waiting.map((each) => each.name).join(", ") || "nothing";
      return { refused: `${bundle} ${version} does not wait at this site; ${others} does` };
    }
    const [who, at] = [oneLine(name), formatTimestamp(clock.now())];
    this.approvals.add(bundle, { ...found.approval, who, at });
    store.addEvents([{ at, kind: "released", bundle, words: `${who} has approved ${bundle} ${version} at the site` }]);
    onChange();
    return { approved: true };
  }
}
