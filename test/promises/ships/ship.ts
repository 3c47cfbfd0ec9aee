import type { SiteBundle } from "../../../agent/features/adopt/choose-adoption.ts";
import { driveChoices } from "../../../agent/features/adopt/drive-choices.ts";
import type { Adoption } from "../../../agent/store/store.ts";
import { remainingSteps } from "../../../agent/target/active-adoption.ts";
import { assignedByDrive, earlierRecordsFor } from "../../../hub/engine/drives.ts";
import { compareVersionOrder, formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { type DriveAssignment, driveAssignment } from "../../../shared/contract/messages/drive.ts";
import { hashValues } from "../../../shared/render/values-hash.ts";
import { ScenarioSite } from "../../hub/rollout/scenario-site.ts";
import type { TableSite } from "../../hub/rollout/tables/table-site.ts";
import { nameOf } from "../../hub/rollout/tables/vocabulary.ts";

export interface Drive {
  assignment: DriveAssignment;
  /** Lists the site's newest record, and the earlier ones that the hub has added. */
  records: number[];
}

/** Carries drives and reports for a site of the rule tables. The agent's code chooses what starts. */
export class Ship {
  readonly #site: TableSite;
  readonly #adoptions = new Map<string, Adoption>();
  #newestRecord = 1;
  #reports = { written: 0, read: 0 };

  constructor(site: TableSite) {
    this.#site = site;
  }

  writeDrive(): Drive {
    const offer = this.#site.writeDrive();
    const head = { writtenAt: formatTimestamp(this.#site.hub.now), lastSet: [1, 0], stored: { report: 0, event: 0 } };
    const assigned = assignedByDrive(offer === null ? [] : [{ bundle: "pos", ...offer }]);
    const { record, site } = this.#site.state.member;
    const earlier = earlierRecordsFor(site, offer === null ? [] : [offer]).map(({ number }) => number);
    return { assignment: driveAssignment.parse({ ...head, ...assigned }), records: [record, ...earlier] };
  }

  adopt({ assignment, records }: Drive): void {
    const { hub, disk } = this.#site;
    this.#newestRecord = Math.max(this.#newestRecord, ...records);
    const { choices, remembered } = driveChoices(assignment, {
      adoptions: this.#adoptions,
      lastSet: null,
      siteBundle: () => this.#bundle(records),
      verified: (_bundle, digest) => [hub.version(nameOf({ digest, values: "" }))],
    });
    for (const [bundle, adoption] of remembered) this.#adoptions.set(bundle, adoption);
    const choice = choices.get("pos");
    if (choice?.do !== "adopt") return;
    const lastDrive = this.#adoptions.get("pos")?.lastDrive;
    const adoption = { ...choice.adoption, ...(lastDrive && { lastDrive }), id: "", against: null };
    this.#adoptions.set("pos", adoption);
    for (const step of remainingSteps(adoption, disk.state)) {
      const version = hub.version(nameOf({ digest: step.digest, values: hashValues(step.given ?? {}) }));
      const isDowngrade = disk.marks !== null && compareVersionOrder(version.pair, disk.marks.pair) < 0;
      if (isDowngrade && !step.back && step.digest !== disk.state?.committed?.digest) return;
      disk.update({ ...version, record: step.record ?? this.#newestRecord }, "committed");
    }
  }

  /** Returns the function that gives this report to the hub, which ignores an overtaken report. */
  writeReport(): () => void {
    const [site, number] = [this.#site, ++this.#reports.written];
    const { disk } = site;
    const atThatTime = Object.assign(new ScenarioSite(), disk);
    return () => {
      if (number < this.#reports.read) return;
      this.#reports.read = number;
      site.disk = atThatTime;
      site.importReport();
      site.disk = disk;
    };
  }

  #bundle(onDrive: readonly number[]): SiteBundle {
    const { state, marks } = this.#site.disk;
    const records = new Set([...onDrive, this.#newestRecord, state?.running.record, state?.previous?.record]);
    const hasRecord = (number: number) => records.has(number);
    return {
      state,
      marks,
      lastAdoption: this.#adoptions.get("pos"),
      known: [],
      hasRecord,
      newestRecord: this.#newestRecord,
    };
  }
}
