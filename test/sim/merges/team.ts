/**
 * A team whose pipeline decides with the real `decidePromotions`, from the real hub's answers. Git
 * is only a model: the content of the folder is a list of numbered changes.
 */

import { historyOf } from "../../../hub/rollout/facts/history.ts";
import { courseOf } from "../../../hub/rollout/facts/run-course.ts";
import { oldestFirst } from "../../../hub/rollout/model/archived-run.ts";
import type { RolloutChange } from "../../../hub/rollout/requests/apply-file.ts";
import type { CourseView } from "../../../shared/contract/api/promotion.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import {
  type Change,
  decidePromotions,
  type Promotion,
  type PromotionInput,
} from "../../../shared/promotion/decide.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { specOf, targetOf } from "../../hub/rollout/samples.ts";
import type { ModelFleet } from "../releases/model-fleet.ts";

export interface Version extends Target {
  content: readonly number[];
}

export interface RolloutFile {
  name: string;
  settings: { after?: { rollout: string; soak?: string }[]; [key: string]: unknown };
  /** These are the versions that the file has named, with the present one last. */
  named: Version[];
  waiting: Version[];
  waited: readonly string[];
}

export class Team {
  /** Lists the changes that the folder has. */
  content: number[] = [];
  readonly versions: Version[];
  readonly files: RolloutFile[];
  readonly #fleet: ModelFleet;
  #merges = 0;
  #from: Version | undefined;
  /** Says what was merged since the last job. */
  #merged = new Set<"edit" | "revert">();

  /** The fleet must have completed the first version of `pos` in these rollouts. */
  constructor(fleet: ModelFleet, settings: Readonly<Record<string, RolloutFile["settings"]>>) {
    this.#fleet = fleet;
    const first = [...fleet.hub.state().published.values()].find(({ bundle }) => bundle === "pos");
    const version = { ...(first as Target), content: [] };
    this.versions = [version];
    this.files = Object.entries(settings).map(([name, own]) => ({
      name,
      settings: { waves: "auto", ...own },
      named: [version],
      waiting: [],
      waited: [],
    }));
  }

  /** Returns the number of the change. With `migrates`, sites need the newest version first. */
  merge({ migrates = false } = {}): number {
    this.#merges += 1;
    this.content.push(this.#merges);
    if (migrates) this.#from = this.versions.at(-1);
    this.#merged.add("edit");
    return this.#merges;
  }

  revert(change: number): void {
    this.content = this.content.filter((each) => each !== change);
    this.#merged.add("revert");
  }

  versionOf(name: string | undefined): Version | undefined {
    return this.versions.find(({ version }) => version === name);
  }

  /** A person writes the version into these files. */
  write(files: readonly RolloutFile[], version: Version): void {
    this.#commit(files.map((file) => this.#name(file, version, {})));
  }

  /** Runs `skerry apply`. */
  job({ hasHub = true } = {}): Promotion[] {
    const inputs = this.files.map((file) => this.#inputOf(file, hasHub));
    const forward = inputs.filter(({ wanted }) => wanted === undefined);
    const fresh = forward.length === 0 ? undefined : this.#publish();
    const decided = inputs.map((input): PromotionInput => {
      const joins = fresh !== undefined && (input.change !== "none" || input.waiting.includes(input.wanted as Version));
      return { ...input, wanted: (joins ? fresh : (input.wanted ?? fresh)) as Version };
    });
    const promotions = decidePromotions(decided, this.versions);
    const changes = promotions.flatMap(({ version, waiting, waited }, index) => {
      const file = this.files[index] as RolloutFile;
      Object.assign(file, { waiting, waited });
      if (version === file.named.at(-1)) return [];
      const hasWaited = waited.includes(version.version);
      return this.#name(file, version as Version, { isOfApply: true, ...(hasWaited && { hasWaited }) });
    });
    this.#merged.clear();
    this.#commit(changes);
    return promotions;
  }

  course(name: string): CourseView | null {
    const { hub } = this.#fleet;
    const runs = oldestFirst([...hub.archive.values(), ...hub.runs.values()].filter(({ rollout }) => rollout === name));
    const heldBy = hub.decision?.states.find(({ run }) => run.id === runs.at(-1)?.id)?.heldBy ?? [];
    const file = hub.files.get(name);
    const history = historyOf([...hub.archive.values(), ...hub.runs.values()]);
    return file === undefined ? null : courseOf({ file, runs, heldBy, history, now: hub.now });
  }

  /** `wanted` is left out if the file needs a new version. */
  #inputOf(file: RolloutFile, hasHub: boolean): Omit<PromotionInput, "wanted"> & { wanted: Version | undefined } {
    const { name, named, waited, settings } = file;
    const present = named.at(-1) as Version;
    const waiting = file.waiting.filter((each) => numberOf(each) > numberOf(present));
    const facts = {
      name,
      present,
      waiting: file.waiting,
      waited,
      mayWait: settings["waves"] === "auto",
      isNeeded: false,
      wentBack: numberOf(named.at(-2) ?? present) > numberOf(present),
      after: (settings.after ?? []).map(({ rollout }) => rollout),
      course: hasHub ? this.course(name) : null,
    };
    const hasContent = ({ content }: Version): boolean => content.join() === this.content.join();
    if (hasContent(present)) return { ...facts, wanted: present, change: "none" };
    const same = waiting.findLast(hasContent);
    if (same !== undefined) return { ...facts, wanted: same, change: same === waiting.at(-1) ? "none" : "withdrawal" };
    const known = [...named, ...file.waiting, ...waited.flatMap((each) => this.versionOf(each) ?? [])];
    const earlier = known.findLast((each) => hasContent(each) && numberOf(each) < numberOf(present));
    if (earlier !== undefined && !this.#merged.has("edit") && !this.#wasReverted(earlier))
      return { ...facts, wanted: earlier, change: "none" };
    return { ...facts, wanted: undefined, change: this.#changeOf(present, waiting) };
  }

  #wasReverted(version: Version): boolean {
    const passes = (from: Version | undefined, to: Version): boolean =>
      from !== undefined && numberOf(to) < numberOf(version) && numberOf(version) <= numberOf(from);
    return this.files.some(({ named }) => named.some((each, index) => passes(named[index - 1], each)));
  }

  #changeOf(present: Version, waiting: readonly Version[]): Change {
    if (!this.#merged.has("revert")) return "edit";
    const keepsAll = present.content.every((change) => this.content.includes(change));
    return keepsAll && waiting.length > 0 && !this.#merged.has("edit") ? "withdrawal" : "fix";
  }

  #publish(): Version {
    const number = this.versions.length + 1;
    const target: Target = { ...targetOf(number), floor: [1, 1], digest: sha256Hex(`pos ${number}`) };
    if (this.#from !== undefined) target.from = this.#from.pair;
    this.#fleet.hub.publish(target);
    const version = { ...target, content: [...this.content] };
    this.versions.push(version);
    return version;
  }

  #name(file: RolloutFile, next: Version, order: object): RolloutChange {
    const { hub } = this.#fleet;
    const { version, digest } = next;
    const wentUp = numberOf(next) > numberOf(file.named.at(-1) as Version);
    file.named.push(next);
    const commit = sha256Hex(`${digest} ${hub.now}`);
    return {
      kind: "start",
      seen: { name: file.name, commit, sha256: commit, version, refused: null },
      target: hub.state().published.get(shortenDigest(digest)) as Target,
      order: { ...order, spec: specOf({ ...file.settings, version }) },
      wentUp,
      where: (pointer) => pointer,
    };
  }

  #commit(changes: readonly RolloutChange[]): void {
    if (changes.length > 0) this.#fleet.hub.settle({ changes });
  }
}

export function numberOf({ pair }: Pick<Target, "pair">): number {
  return pair[1];
}
