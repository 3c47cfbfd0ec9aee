import type { RepositoryReader } from "../../../hub/repository/repository-reader.ts";
import type {
  AcceptedRecord,
  RepositoryState,
  RolloutFile,
  BundleVersion as SeenVersion,
} from "../../../hub/repository/repository-state.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import type { SignedDocument } from "../../../shared/ports.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import type { AcceptedRoot } from "../../../shared/verify/root-chain.ts";
import type { EventQueue } from "../event-queue.ts";
import type { Version } from "../versions.ts";

/** Every version has these variables. The sites also run it if no rollout file gives a value. */
const VARIABLES = { REPLICAS: { type: "integer", default: 1, settable: "hub" } } as const;

/**
 * The fleet repository for the hub's reader. Documents count as verified, and rollout files are
 * parsed by the real code.
 */
export class SimRepository {
  away = false;
  /** How long an answer takes, ms. It has the state of when it was asked for. */
  slowMs = 0;
  /** Holds the names of the versions whose workloads have no replicas. */
  readonly withoutPods = new Set<string>();
  private readonly queue: EventQueue;
  private readonly root: AcceptedRoot;
  private readonly records = new Map<string, AcceptedRecord>();
  private readonly bundles = new Map<string, Map<string, SeenVersion>>();
  private readonly files = new Map<string, RolloutFile>();
  /** By document. */
  private readonly known = new Map<string, AcceptedRecord>();
  private commits = 0;

  constructor(root: AcceptedRoot, queue: EventQueue) {
    this.root = root;
    this.queue = queue;
  }

  sign(record: SiteRecord): void {
    const document: SignedDocument = { body: Buffer.from(JSON.stringify(record)), signatures: new Map() };
    const held = { record, document, root: 1, rejected: null } as AcceptedRecord;
    this.known.set(String(document.body), held);
    this.records.set(record.id, held);
    this.commits += 1;
  }

  record(site: string): SiteRecord {
    const found = this.records.get(site);
    if (found === undefined) throw new Error(`no record of ${site}`);
    return found.record;
  }

  /** For a hub that starts and reads its stored records. */
  held(document: SignedDocument): AcceptedRecord {
    const found = this.known.get(Buffer.from(document.body).toString());
    if (found === undefined) throw new Error("a stored record is not in the repository");
    return found;
  }

  publish({ bundle, version, digest, pair, floor, from, scope, phases, requires, createdAt }: Version): void {
    const versions = this.bundles.get(bundle) ?? new Map<string, SeenVersion>();
    const ref = { branch: `bundles/${bundle}`, id: digest.slice(0, 8), version };
    const publication = {
      createdAt,
      signedBy: ["owner"],
      source: { repo: "", commit: "", path: "" },
    };
    const read = { ref, digest, pair, floor, from, variables: VARIABLES, filesChecked: true, publication };
    const noReturn = phases?.some((phase) => phase.noReturn === true) === true;
    versions.set(version, {
      kind: "accepted",
      ...read,
      replicas: [this.withoutPods.has(version) ? 0 : 1],
      scope,
      noReturn,
      ...(requires && { requires }),
    });
    this.bundles.set(bundle, versions);
    this.commits += 1;
  }

  /** Writes `rollouts/<name>.yaml`, or deletes it if `text` is null. Returns the commit. */
  commit(name: string, text: string | null, author: string): string {
    this.commits += 1;
    const commit = String(this.commits).padStart(40, "0");
    if (text === null) this.files.delete(name);
    else this.files.set(name, read(name, text, { commit, author }));
    return commit;
  }

  /** For one hub process. */
  follower(): RepositoryReader {
    let seen = -1;
    const poll = async (): Promise<RepositoryState | null> => {
      if (this.away) throw new AppError("unreachable", "the fleet repository is away");
      if (seen === this.commits) return null;
      seen = this.commits;
      const found = {
        roots: [this.root],
        earlierRoots: [],
        records: new Map(this.records),
        head: null,
        bundles: new Map([...this.bundles].map(([name, versions]) => [name, new Map(versions)])),
        rollouts: new Map(this.files),
        mainCommits: [],
        refusals: new Map(),
      };
      await new Promise<void>((resolve) => this.queue.after(this.slowMs, resolve));
      return found;
    };
    return { poll } as unknown as RepositoryReader;
  }
}

function read(name: string, text: string, { commit, author: who }: { commit: string; author: string }): RolloutFile {
  const bytes = Buffer.from(text);
  const author = {
    commit,
    name: who,
    email: `${who}@example.com`,
    ...(who === "pipeline" && { isOfApply: true as const }),
  };
  const file = { commit, author, sha256: sha256Hex(bytes), move: null };
  try {
    return { ...file, kind: "read", ...openRolloutFile(bytes, `rollouts/${name}.yaml`) };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { ...file, kind: "refused", error };
  }
}
