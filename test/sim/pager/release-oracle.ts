/** Adds the rules for releases to the oracle. Of the hub, it knows only which sites it suspects. */
import { type Limits, Oracle, type Told } from "./oracle.ts";
import { DAY, type Fleet, isSilence, type Trouble } from "./shops.ts";

export const BAD_VERSION = "1.2.0";

export interface Release {
  /** This is the version of the newest run, and these shops have it. */
  version: string;
  updated: readonly string[];
  /** The hub suspects the version because of these shops. */
  suspected: readonly string[];
}

export function namesRevert({ lines }: Told): boolean {
  return lines.some((line) => /`skerry revert pos\b/.test(line));
}

export class ReleaseOracle extends Oracle {
  readonly about: string;
  /** Counts the alerts whose title names a good version. */
  goodVersionAlerts = 0;
  /** Says whether the first alert about the victims of the bad version has named that version. */
  firstAlert: "none" | "names the version" | "comes before the suspicion" = "none";
  readonly #fleet: Fleet;

  constructor(fleet: Fleet, limits: Limits, about: string) {
    super(fleet, limits);
    this.#fleet = fleet;
    this.about = about;
  }

  receiveDuring(release: Release, alert: Told, now: number): void {
    if (isAboutShops(alert)) this.receive(alert, now);
    if (alert.endedAt !== null) return;
    const { kind, title, lines, subjects } = alert;
    const { version, updated, suspected } = release;
    const namesVersion = [title, ...lines].some((line) => line.includes(version)) && namesRevert(alert);
    const isAboutRun = kind === "paused" || kind === "suspect";
    if (version !== BAD_VERSION && title.includes(version)) this.goodVersionAlerts += 1;

    const victims = subjects.filter((id) =>
      this.#troublesAt(id, now).some((each) => each.isOfVersion && fits(each, alert)),
    );
    if (!namesVersion && (isAboutRun || victims.some((id) => suspected.includes(id))))
      this.fail(alert, now, "does not name the version and the command");
    if (version === BAD_VERSION && this.firstAlert === "none" && (isAboutRun || victims.length > 0))
      this.firstAlert = namesVersion ? "names the version" : "comes before the suspicion";
    if (isAboutRun && !updated.some((id) => lines.some((line) => new RegExp(`\\b${id}\\b`).test(line))))
      this.fail(alert, now, "names no shop");

    const isAboutSilence = kind === "offline-reverted" || title.includes("fallen silent");
    if (
      isAboutSilence &&
      !(isAboutRun ? updated : subjects).some((id) => this.#hadOutage(id, isAboutRun ? DAY : 0, now))
    )
      this.fail(alert, now, "is only about a usual night");
  }

  override check(open: readonly Told[], now: number): void {
    super.check(open.filter(isAboutShops), now);
  }

  #troublesAt(id: string, now: number, since = now): Trouble[] {
    const { troubles = [] } = this.#fleet.shops.find((shop) => shop.id === id) ?? {};
    return troubles.filter(({ from, until }) => from <= now && since < until);
  }

  #hadOutage(id: string, within: number, now: number): boolean {
    return this.#troublesAt(id, now, now - within).some((each) => isSilence(each) && each.what !== "closed");
  }
}

function isAboutShops({ kind }: Told): boolean {
  return kind === "offline" || kind === "stuck";
}

function fits(trouble: Trouble, { kind, bundle }: Told): boolean {
  return kind === "stuck" ? trouble.what === bundle : isSilence(trouble);
}
