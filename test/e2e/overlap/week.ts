/**
 * Plays a week in which releases, merges, values, rotations, pauses, absent shops and reverts
 * overlap. The person types commands that the output advises. The checks know only what the person
 * did, what the commands printed, and what the clusters hold.
 */

import { expect } from "vitest";
import type { BundleRevertView } from "../../../shared/contract/api/bundle-revert.ts";
import type { Site } from "../../lab/demo/stage.ts";
import { Random } from "../../sim/random.ts";
import { waitFor } from "../../support/wait.ts";
import { expectReverted, expectTrueSites, numberOf } from "./accounts.ts";
import type { Shops, Till } from "./shops.ts";

const ACTIONS_PER_WEEK = 14;
/** These commands change nothing, and their exit code describes the fleet. */
const READING = /^skerry (?:fleet status|rollout (?:status|ls)|site (?:show|ls)|bundle (?:ls|diff))/;

/** Says what a site must hold once it has carried out a revert. */
type Promised = (till: Till) => void;

export class Week {
  readonly diary: string[] = [];
  readonly #shops: Shops;
  readonly #random: Random;
  #version = 0;
  /** Passwords and printers are numbered, so that a higher number is a newer value. */
  #values = 0;
  /** Gives for each version the number of the last value that was set before its release. */
  readonly #valuesBefore = new Map<string, number>();
  /** In some weeks, 1.0.0 lacks the variable for the printer, and so refuses a value for it. */
  readonly #refusesPrinters: boolean;
  readonly #promises = new Map<Site, Promised>();

  constructor(shops: Shops, seed: number) {
    [this.#shops, this.#random] = [shops, new Random(seed)];
    this.#refusesPrinters = seed % 3 === 0;
  }

  async play(): Promise<void> {
    await this.#shops.install("pos", "0", !this.#refusesPrinters);
    await this.#release();
    const actions = [
      ...Array.from({ length: 2 }, () => [this.#release, this.#day, this.#rotate, this.#revert]).flat(),
      this.#day,
      this.#merge,
      this.#printer,
      this.#printer,
      this.#pause,
      this.#travel,
      this.#travel,
    ];
    for (let count = 0; count < ACTIONS_PER_WEEK; count += 1) {
      await this.#random.pick(actions).call(this);
      await expectTrueSites(this.#shops);
      await this.#followAdvice(
        await this.#type(this.#random.pick(["skerry fleet status", "skerry rollout status pos"])),
      );
    }
    await this.#revert();
    for (const site of this.#shops.absent) await this.#returns(site);
  }

  async #type(command: string): Promise<string> {
    const { code, text } = await this.#shops.operator.type(command);
    this.diary.push(`$ ${command}\n${text}`);
    const isRefused = READING.test(command) ? /^[a-z-]+: /.test(text) && !text.startsWith("demo: ") : code !== 0;
    expect(isRefused, `${command} is refused: ${text}`).toBe(false);
    if (!READING.test(command)) await this.#shops.rest();
    return text;
  }

  /** One command can make another one pointless, so the person types at most one that acts. */
  async #followAdvice(text: string): Promise<void> {
    const advised = [...new Set([...text.matchAll(/`(skerry [^`]+)`/g)].map(([, command = ""]) => command))];
    for (const command of advised.filter((each) => READING.test(each) && each !== "skerry fleet status"))
      await this.#type(command);
    const acting = advised.filter(
      (each) => !READING.test(each) && each.includes("--reason") && !each.includes("VERSION"),
    );
    if (acting.length === 0 || !this.#random.chance(0.6)) return;
    const command = this.#random.pick(acting).replace(/--reason .*/, `--reason advice-${this.diary.length}`);
    if (command.startsWith("skerry revert")) return this.#revert(command);
    this.#promises.clear();
    await this.#type(command);
  }

  #nextVersion(): void {
    const version = `1.0.${(this.#version += 1)}`;
    this.#valuesBefore.set(version, this.#values);
    // After a revert to 1.0.0, the next version brings the variable for the printer again.
    const accepted = this.#refusesPrinters ? this.#valuesBefore.keys().map((each) => `reverted:${each}`) : [];
    this.#shops.edit("pos", version, true, [...accepted]);
    this.#promises.clear();
  }

  async #release(): Promise<void> {
    const { keepsPause } = await this.#shops.lastRun("pos");
    this.#nextVersion();
    const text = await this.#type("skerry release pos");
    if (keepsPause) expect(text).toContain("the pause stays");
    await this.#followAdvice(text);
  }

  async #merge(): Promise<void> {
    this.#nextVersion();
    await this.#shops.stage.fleet.commit("Change pos");
    await this.#followAdvice(await this.#type("skerry apply"));
  }

  async #day(): Promise<void> {
    this.diary.push("a day passes");
    await this.#shops.finishRun("pos");
  }

  async #pause(): Promise<void> {
    const { verbs } = await this.#shops.lastRun("pos");
    if (verbs.includes("pause")) await this.#type(`skerry rollout pause pos --reason odd-${this.diary.length}`);
  }

  async #rotate(): Promise<void> {
    const password = String((this.#values += 1));
    this.#promises.clear();
    const text = await this.#type(`printf ${password} | skerry secret set pos DB_PASSWORD`);
    await this.#expectDelivery(text, this.#shops.stage.sites, (till) => till.password === password);
    await this.#followAdvice(text);
  }

  async #printer(): Promise<void> {
    const [site, printer] = [this.#random.pick(this.#shops.stage.sites), String((this.#values += 1))];
    this.#promises.clear();
    await this.#shops.mergePrinter("pos", site, printer);
    const text = await this.#type("skerry apply");
    if (!text.includes("started the run")) await this.#expectDelivery(text, [site], (till) => till.printer === printer);
    await this.#followAdvice(text);
  }

  /** Exactly those sites have a new value of which the output has said that they get it now. */
  async #expectDelivery(text: string, sites: readonly Site[], hasIt: (till: Till) => boolean): Promise<void> {
    const now = /\(([^)]*)\) gets them now/.exec(text)?.[1]?.split(", ") ?? [];
    for (const site of sites.filter((each) => !this.#shops.absent.has(each)))
      await waitFor(async () =>
        expect(hasIt(await this.#shops.till("pos", site)), site.id).toBe(now.includes(site.id)),
      );
  }

  /** The lab and one shop always stay, so that each wave can pass. */
  async #travel(): Promise<void> {
    const site = this.#random.pick(this.#shops.stage.sites.slice(2));
    if (this.#shops.absent.has(site)) return this.#returns(site);
    this.diary.push(`${site.id} leaves`);
    await this.#shops.setAbsent(site, true);
  }

  async #returns(site: Site): Promise<void> {
    this.diary.push(`${site.id} returns`);
    await this.#shops.setAbsent(site, false);
    await this.#shops.rest();
    await this.#expectPromise(site);
  }

  async #revert(advised?: string): Promise<void> {
    const { stage, operator, absent } = this.#shops;
    const to = this.#random.chance(0.25) ? ` --to 1.0.${Math.max(0, this.#version - 3)}` : "";
    const command = advised ?? `skerry revert pos${to} --reason bad`;
    const before = await Promise.all(stage.sites.map((site) => this.#shops.till("pos", site)));
    const view = JSON.parse(await operator.must(`${command} -o json 2>/dev/null`)) as BundleRevertView;
    this.diary.push(`$ ${command}\nbefore: ${JSON.stringify(before)}\n${JSON.stringify(view)}`);
    if (advised !== undefined) expect(view.runs, "the advised revert changes something").not.toEqual([]);
    // All versions have the default floor of 30 days, so every site has its way back.
    expect(view.left).toEqual([]);
    await this.#shops.rest();
    for (const [index, site] of stage.sites.entries()) {
      this.#promises.set(site, this.#promiseOf(view, site, before[index] as Till));
      if (!absent.has(site)) await this.#expectPromise(site);
    }
    await expectReverted(this.#shops, view.versions, view.to);
    const again = JSON.parse(await operator.must(`${command} -o json 2>/dev/null`)) as BundleRevertView;
    expect(again.runs, "a repetition changes nothing").toEqual([]);
  }

  #promiseOf({ groups, versions, to: target }: BundleRevertView, { id }: Site, had: Till): Promised {
    const group = groups.find(({ sites }) => sites.includes(id));
    if (group === undefined) throw new Error(`the preview says nothing about ${id}`);
    const { from, to, later, olderValues, refusal } = group;
    expect(from).toBe(had.version);
    expect(versions, `${id} leaves the reverted versions`).not.toContain(to);
    expect(numberOf(to)).toBeLessThanOrEqual(numberOf(target ?? ""));
    if (refusal !== undefined) expect([to, this.#refusesPrinters]).toEqual(["1.0.0", true]);
    else if (olderValues) {
      // Only values that were set before the release may leave with the version.
      const newest = Math.max(Number(had.password), Number(had.printer) || 0);
      expect(newest, `${id} keeps its own values`).toBeLessThanOrEqual(this.#valuesBefore.get(from) ?? 0);
    }
    return ({ version, password, printer }) => {
      expect([to, later], `the version of ${id}`).toContain(version);
      if (olderValues) return;
      expect(Number(password), `the password of ${id}`).toBeGreaterThanOrEqual(Number(had.password));
      expect(Number(printer) || 0, `the printer of ${id}`).toBeGreaterThanOrEqual(Number(had.printer) || 0);
    };
  }

  async #expectPromise(site: Site): Promise<void> {
    const promised = this.#promises.get(site);
    if (promised !== undefined) await waitFor(async () => promised(await this.#shops.till("pos", site)));
  }
}
