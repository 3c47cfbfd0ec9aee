import { stat } from "node:fs/promises";
import { join } from "node:path";
import { formatError } from "../../../shared/errors.ts";
import { MirrorFolder } from "../../../shared/mirror/mirror-folder.ts";
import { listVersions } from "../../../shared/mirror/mirror-version.ts";
import { type Clock, type Log, noJournal } from "../../../shared/ports.ts";
import { withTimeout } from "../../../shared/process/with-timeout.ts";
import { mirrorPath } from "../../../shared/source/mirror-layout.ts";
import { findDamage, isLayer, partOf, versionOf } from "./find-damage.ts";

/** A part that sites keep requesting is checked again after this time. */
const RECHECK_MS = 60_000;
const LAYER_RECHECK_MS = 600_000;
/**
 * A request waits at most this long for the check of a layer. The check of a large layer then
 * continues while the layer is sent.
 */
const LAYER_WAIT_MS = 10_000;
/**
 * Thousands of sites may request their records at once, and a poll must not wait for all those
 * checks.
 */
const PARTS_PER_POLL = 100;
const MAX_REQUESTED = 50_000;

interface GuardOptions {
  folder: string;
  clock: Clock;
  log: Log;
  /** Stores an event of the hub. */
  report(message: string): Promise<void>;
}

/**
 * Checks the parts of the hub's mirror that are requested, and removes the damaged parts. This way,
 * the work does not grow with the size of the mirror, and a site that fails on a part triggers its
 * repair.
 */
export class MirrorGuard {
  private readonly options: GuardOptions;
  private readonly mirror: MirrorFolder;
  private readonly requested = new Set<string>();
  /** When each part's last check expires, in monotonic ms. */
  private readonly checkedUntil = new Map<string, number>();
  private readonly layers = new Map<string, { changedAt: number; until: number; check: Promise<void> }>();

  constructor(options: GuardOptions) {
    this.options = options;
    this.mirror = new MirrorFolder(options.folder, noJournal);
  }

  /**
   * Call this before a file is sent. It deletes a damaged layer, so that a publisher can upload the
   * layer again.
   */
  async onRequest(path: string): Promise<void> {
    const part = partOf(path);
    if (part === null) return;
    if (isLayer(part)) return this.checkLayer(part);
    if (this.requested.size < MAX_REQUESTED) this.requested.add(part);
  }

  /**
   * Call this only while no version is being written. Returns true if the mirror must be written
   * again.
   */
  async removeDamaged(): Promise<boolean> {
    const now = this.options.clock.monotonic();
    for (const [part, until] of this.checkedUntil) if (until <= now) this.checkedUntil.delete(part);
    for (const [part, { until }] of this.layers) if (until <= now) this.layers.delete(part);
    // Alphabetical order puts versions first and site records last.
    const parts = [...this.requested].filter((part) => !this.checkedUntil.has(part)).toSorted();
    this.requested.clear();
    let isDamaged = false;
    for (const part of parts.slice(0, PARTS_PER_POLL)) {
      this.checkedUntil.set(part, now + RECHECK_MS);
      if (await this.remove(part, "the hub writes it again")) isDamaged = true;
    }
    return isDamaged;
  }

  private async checkLayer(part: string): Promise<void> {
    const { folder, clock } = this.options;
    const changedAt = (await stat(join(folder, part)).catch(() => null))?.ctimeMs;
    if (changedAt === undefined) return;
    let known = this.layers.get(part);
    if (known?.changedAt !== changedAt) {
      const check = this.remove(part, "it is deleted: run `skerry release --all` to upload it again").then(() => {});
      known = { changedAt, until: clock.monotonic() + LAYER_RECHECK_MS, check };
      this.layers.set(part, known);
    }
    await withTimeout(known.check, { clock, ms: LAYER_WAIT_MS, whenLate: () => {} });
  }

  /** Returns true if the part was damaged. Never throws. */
  private async remove(part: string, next: string): Promise<boolean> {
    const { folder, log, report } = this.options;
    let damaged: readonly string[] = [];
    try {
      damaged = await findDamage(folder, part);
      if (damaged.length === 0) return false;
      const message = `${part} is damaged in the hub's mirror; ${next}. Check the disk of the hub`;
      log.warn({ files: damaged.length }, message);
      await this.unlist(part);
      for (const path of damaged) await this.mirror.remove(path);
      await report(message);
    } catch (error) {
      log.warn({ part }, `the check of the hub's mirror failed: ${formatError(error)}`);
    }
    return damaged.length > 0;
  }

  /**
   * Removes a version from its bundle's list, because the mirror only writes versions that are not
   * listed.
   */
  private async unlist(part: string): Promise<void> {
    const of = versionOf(part);
    if (of === null) return;
    const others = (await listVersions(this.mirror, of.name)).filter(({ version }) => version !== of.version);
    await this.mirror.writeList(mirrorPath.versions(of.name), others);
  }
}
