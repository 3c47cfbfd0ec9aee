import { onTestFinished } from "vitest";
import type { CrashesView } from "../../../shared/contract/api/crashes.ts";
import type { CrashSeries } from "../../../shared/contract/messages/crashes.ts";
import { ShopLab } from "../views/shop-lab.ts";
import { CrashDiary, HOUR_MS, MINUTE_MS } from "./crash-diary.ts";

export const CANARIES = ["s-1", "s-2", "s-3"];
export const SHOPS = ["s-4", "s-5", "s-6"];
export const ALL = [...CANARIES, ...SHOPS];

/** The canaries get the version at once, and the shops after 6 hours. */
export const IN_WAVES = { waves: [{ name: "canary", sites: { ring: "canary" }, soak: "6h" }, { name: "rest" }] };
export const PAUSING = { ...IN_WAVES, crashes: "pause" };

function failedJobs({ last, ...counts }: CrashSeries): CrashSeries {
  const job = { workload: "batch/v1 CronJob shop/report", reason: "JobFailed", exitCode: 1 } as const;
  return { ...counts, ...(last && { last: { ...last, ...job, detail: "BackoffLimitExceeded" } }) };
}

/** Six sites count their crashes, and have run 1.0.0 for some hours. */
export class CrashLab extends ShopLab {
  readonly diaries = new Map<string, CrashDiary>();
  /** Has the failed Jobs of the sites whose agents count them. */
  readonly jobDiaries = new Map<string, CrashDiary>();

  static async counting(prepare: (lab: CrashLab) => void = () => {}): Promise<CrashLab> {
    const lab = new CrashLab();
    onTestFinished(() => lab.end());
    for (const id of ALL) lab.addCountingSite(id, { ring: CANARIES.includes(id) ? "canary" : "shop" });
    for (const seq of [1, 2, 3, 4, 5, 6]) lab.publish(seq);
    prepare(lab);
    await lab.start();
    await lab.release("1.0.0");
    await lab.hours(3);
    return lab;
  }

  addCountingSite(id: string, labels: Record<string, string>): void {
    const diary = new CrashDiary();
    this.diaries.set(id, diary);
    this.addSite(id, { ...labels, name: id }).crashesOf = ({ digest, values }) => {
      const [version, now, jobs] = [`${digest} ${values}`, this.clock.now(), this.jobDiaries.get(id)];
      diary.run(version, now);
      jobs?.run(version, now);
      return { ...diary.counts(now), ...(jobs && { further: failedJobs(jobs.counts(now)) }) };
    };
  }

  override release(version: string, settings: object = {}): Promise<void> {
    return super.release(version, { site: { deadline: "3h", offlineAfter: "3h", reportEvery: "2h" }, ...settings });
  }

  /** Each of the sites crashes this often, at intervals of `minutes`. */
  async crash(sites: readonly string[], times = 2, minutes = 10, diaries = this.diaries): Promise<void> {
    for (let time = 0; time < times; time += 1) {
      this.clock.advance(minutes * MINUTE_MS - 2_000);
      for (const id of sites) diaries.get(id)?.crash(this.clock.now());
      await this.pass(2);
    }
  }

  failJobs(sites: readonly string[], times = 2, minutes = 10): Promise<void> {
    return this.crash(sites, times, minutes, this.jobDiaries);
  }

  /** From now on, the agents count failed Jobs too. `ranBefore` is true after their upgrade. */
  countJobs(ranBefore: boolean): void {
    for (const id of ALL) this.jobDiaries.set(id, Object.assign(new CrashDiary(), { ranBefore }));
  }

  async hours(hours: number): Promise<void> {
    for (let hour = 0; hour < hours; hour += 1) {
      this.clock.advance(HOUR_MS - 1_000);
      await this.pass(1);
    }
  }

  listed(): CrashesView[] {
    return this.fleet().crashes ?? [];
  }

  /** For example: `["1.1.0 blamed"]`. */
  verdicts(): string[] {
    return this.listed().map(({ version, verdict }) => `${version} ${verdict}`);
  }

  /** Returns the sites that were told to run this version. */
  sitesWith(version: string): string[] {
    return ALL.filter((id) => this.site(id).version("pos") === version);
  }
}
