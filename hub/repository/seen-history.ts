import { readFileSync } from "node:fs";
import * as z from "zod/mini";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { compareVersionOrder, versionOrder } from "../../shared/contract/documents/schema-types.ts";
import { formatError } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { lostHistoryText } from "../../shared/texts/lost-history-text.ts";
import type { BundleVersion, RepositoryState } from "./repository-state.ts";

const lostHistory = z.object({
  branch: z.string(),
  /** Names a commit of `main`, the number of a root, or the version of a bundle. */
  lacks: z.string(),
  /** Says when the hub noticed it, in ms. */
  at: z.number(),
});

const seenFile = z.object({
  /** This is the last commit of `main` that the hub has read. */
  main: z.nullable(z.string()),
  /** A new root may end versions, so `newest` holds only under this root. */
  root: z.number(),
  /** Holds the version of each bundle that was published last. */
  newest: z.record(z.string(), z.object({ version: z.string(), pair: versionOrder, digest: z.optional(z.string()) })),
  lost: z.array(lostHistory),
});

export type LostHistory = z.infer<typeof lostHistory>;
type Seen = z.infer<typeof seenFile>;

/** People may rewrite `main` on purpose, so the hub stops showing that after this time. */
const SHOWN_MS = 86_400_000;

interface HistoryOptions {
  /** The file may be deleted at any time. The hub then forgets what it has seen. */
  file: string;
  /** `contains` gives null if it cannot be known whether the commit is in the history. */
  source: { contains(head: string, commit: string): Promise<boolean | null> };
  /** Stores an event of the hub. */
  report(message: string): Promise<void>;
  clock: Pick<Clock, "now">;
  log: Log;
}

/**
 * Notices that the fleet repository lacks something that the hub has read there, as after a force
 * push or a restore of the Git server. No decision depends on this.
 */
export class SeenHistory {
  private readonly options: HistoryOptions;
  private seen: Seen;

  constructor(options: HistoryOptions) {
    this.options = options;
    this.seen = readSeen(options.file);
  }

  lost(): LostHistory[] {
    const now = this.options.clock.now();
    return this.seen.lost.filter(({ branch, at }) => branch !== "main" || now - at < SHOWN_MS);
  }

  /** Never rejects, because a fault here must not keep the hub from using what it has read. */
  async follow(state: RepositoryState): Promise<void> {
    const { file, report, clock, log } = this.options;
    try {
      const before = this.lost();
      const { lacking, ...versions } = followVersions(this.seen, state);
      const main = state.mainCommits[0]?.id ?? this.seen.main;
      const found = [...(await this.lostCommits(main)), ...lostRoot(state), ...lacking];
      const isSame = (a: Omit<LostHistory, "at">) => (b: LostHistory) => a.branch === b.branch && a.lacks === b.lacks;
      const lost = found.map((each) => before.find(isSame(each)) ?? { ...each, at: clock.now() });
      const next = { main, ...versions, lost };
      if (equalJson(next, this.seen)) return;
      this.seen = next;
      for (const each of lost.filter((entry) => !before.includes(entry))) await report(lostHistoryText(each));
      writeDurably(file, JSON.stringify(next));
    } catch (error) {
      log.warn({}, `the hub cannot check the history of the fleet repository: ${formatError(error)}`);
    }
  }

  /** The first lost commit is kept until it is back, also if further commits are pushed. */
  private async lostCommits(main: string | null): Promise<Omit<LostHistory, "at">[]> {
    const known = this.lost().filter(({ branch }) => branch === "main");
    if (main === null || this.seen.main === null || main === this.seen.main) return known;
    for (const lacks of [...known.map((each) => each.lacks), this.seen.main]) {
      if ((await this.options.source.contains(`main@${main}`, lacks)) === false) return [{ branch: "main", lacks }];
    }
    return [];
  }
}

function lostRoot({ roots, lacksNewestRoot }: RepositoryState): Omit<LostHistory, "at">[] {
  return lacksNewestRoot ? [{ branch: "trust", lacks: String(roots.at(-1)?.root.document.number) }] : [];
}

/** `skerry` drops old versions from a branch, so only the loss of the newest one counts. */
function followVersions(seen: Seen, { roots, bundles, lacksBranches = [] }: RepositoryState) {
  const root = roots.at(-1)?.root.document.number ?? 0;
  const newest = root === seen.root ? { ...seen.newest } : {};
  const lacking: Omit<LostHistory, "at">[] = [];
  const deleted = lacksBranches.map((bundle) => [bundle, new Map<string, BundleVersion>()] as const);
  for (const [bundle, versions] of new Map([...bundles, ...deleted])) {
    for (const [version, found] of versions) {
      const known = ownValue(newest, bundle);
      if (found.kind === "accepted" && (known === undefined || compareVersionOrder(found.pair, known.pair) > 0))
        newest[bundle] = { version, pair: found.pair, digest: found.digest };
    }
    const last = ownValue(newest, bundle);
    if (last === undefined) continue;
    const present = versions.get(last.version);
    // After the loss, somebody may have signed other content under the same name.
    const isReplaced = present?.kind === "accepted" && present.digest !== (last.digest ?? present.digest);
    if (present === undefined || isReplaced) lacking.push({ branch: `bundles/${bundle}`, lacks: last.version });
  }
  return { root, newest, lacking };
}

function readSeen(file: string): Seen {
  try {
    return seenFile.parse(JSON.parse(readFileSync(file, "utf8")));
  } catch {
    return { main: null, root: 0, newest: {}, lost: [] };
  }
}
