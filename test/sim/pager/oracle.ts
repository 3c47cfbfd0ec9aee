/** Compares the alerts with what has happened at the shops. It reads no finding of the hub. */
import { DAY, type Fleet, HOUR, isSilence, type Span, type Trouble } from "./shops.ts";

/** These are `alerts.offline` and `alerts.stuck`, in minutes. */
export interface Limits {
  offline: number;
  stuck: number;
}

export interface Told {
  id: string;
  kind: string;
  bundle?: string | undefined;
  severity: string;
  title: string;
  lines: readonly string[];
  subjects: readonly string[];
  endedAt: number | null;
}

/** An alert waits five minutes for further sites, and the simulated hub looks only every five. */
const GRACE = 15;
/** The manual promises this much patience with a shop that is late, or whose fault comes back. */
const LATE = 70;
const RECOVERY = HOUR;
/** Of the shops in alerts, so many may be bystanders. */
const BYSTANDERS = { few: 2, share: 0.01 };
/** Of the faults that reach their limit, so many may alert late because they look like a habit. */
const TAKEN_FOR_USUAL = { few: 5, share: 0.02 };

interface ShopState {
  troubles: readonly Trouble[];
  onlineSince: number;
  /** Has the shop's silences so far. The last one may last. */
  silences: (Span & { faultFrom?: number })[];
  /** `from` is when the shop could first report the fault, and `firstFrom` ignores recoveries. */
  faults: Map<string, Span & { firstFrom: number; isDue: boolean }>;
}

export class Oracle {
  /** `learning` counts the alerts about a closure that the hub has not seen with these hours yet. */
  readonly weeks: { opened: number; ended: number; critical: number; learning: number; holiday: number }[] = [];
  readonly violations = new Map<string, string>();
  /** Has the minutes from each incident of unhealthy shops to its critical alert. */
  readonly incidentDelays: number[] = [];
  /** Counts the faults that have reached their limit. */
  dueFaults = 0;
  /** Counts the shops without such a fault in alerts that other shops deserve. */
  bystanders = 0;
  /** Counts all shops in the alerts. */
  named = 0;
  /** Has the outages that were in no alert after their limit, because they looked like a habit. */
  readonly takenForUsual = new Set<object>();
  readonly #shops: ShopState[];
  readonly #incidents = new Map<Trouble, { since: number; isTold: boolean }>();
  readonly #dueSilences = new Set<object>();
  readonly #fleet: Fleet;
  readonly #limits: Limits;

  constructor(fleet: Fleet, limits: Limits) {
    this.#fleet = fleet;
    this.#limits = limits;
    this.#shops = fleet.shops.map(() => ({ troubles: [], onlineSince: 0, silences: [], faults: new Map() }));
  }

  notice(index: number, troubles: readonly Trouble[], now: number): void {
    const shop = this.#shops[index] as ShopState;
    shop.troubles = troubles;
    const open = shop.silences.find(({ until }) => until === Infinity);
    if (troubles.some(isSilence)) {
      const silence = open ?? { from: now, until: Infinity };
      if (open === undefined) shop.silences.push(silence);
      if (!troubles.some(({ what }) => what === "closed")) silence.faultFrom ??= now;
      return;
    }
    if (open !== undefined) [open.until, shop.onlineSince] = [now, now];
    for (const bundle of new Set([...shop.faults.keys(), ...troubles.map(({ what }) => what)])) {
      const [last, isBroken] = [shop.faults.get(bundle), troubles.some(({ what }) => what === bundle)];
      if (last?.until === Infinity && !isBroken) last.until = now;
      if (last?.until === Infinity || !isBroken) continue;
      const firstFrom = last !== undefined && now - last.until < RECOVERY + GRACE ? last.firstFrom : now;
      shop.faults.set(bundle, { from: now, until: Infinity, firstFrom, isDue: false });
    }
  }

  /** A new alert must have a fault that has outlasted its limit, or belongs to an incident. */
  receive(alert: Told, now: number): void {
    const week = (this.weeks[Math.floor(now / (7 * DAY))] ??= {
      opened: 0,
      ended: 0,
      critical: 0,
      learning: 0,
      holiday: 0,
    });
    week[alert.endedAt === null ? "opened" : "ended"] += 1;
    if (alert.endedAt !== null) return;
    if (alert.severity === "critical") week.critical += 1;
    const shops = alert.subjects.map((id) => this.#shop(id));
    if (shops.some(({ troubles }) => troubles.some(({ what }) => what === "holiday"))) week.holiday += 1;
    const { closed = [], innocent = [] } = Object.groupBy(
      shops.filter((shop) => !this.#deserves(shop, alert, now)),
      (shop) => (alert.kind === "offline" && (isFirstClosure(shop) || opensLate(shop, now)) ? "closed" : "innocent"),
    );
    if (closed.length === shops.length) week.learning += 1;
    this.named += shops.length;
    if (innocent.length < shops.length) this.bystanders += innocent.length;
    else this.fail(alert, now, `has no fault behind it: ${alert.subjects.slice(0, 3)}`);
  }

  protected fail({ id, title }: Told, now: number, why: string): void {
    if (!this.violations.has(id)) this.violations.set(id, `${timeOf(now)}: "${title}" ${why}`);
  }

  check(open: readonly Told[], now: number): void {
    const alerted = new Set(
      open.flatMap(({ kind, bundle = "", subjects }) => subjects.map((id) => `${kind} ${bundle} ${id}`)),
    );
    const miss = (what: string): void => {
      if (!this.violations.has(what)) this.violations.set(what, `${timeOf(now)}: ${what} is in no open alert`);
    };
    for (const [index, shop] of this.#shops.entries()) {
      if (shop.troubles.length === 0) continue;
      const id = `s-${index}`;
      const isAlerted = alerted.has(`offline  ${id}`);
      if (this.#isSilenceDue(shop, isAlerted, now) && !isAlerted) miss(`the silence of ${id}`);
      for (const [bundle, fault] of shop.faults) {
        if (fault.until !== Infinity) continue;
        const isSeen = !shop.troubles.some(isSilence) && now - shop.onlineSince >= GRACE;
        if (!fault.isDue && isSeen && now - fault.from >= this.#limits.stuck + GRACE) {
          fault.isDue = true;
          this.dueFaults += 1;
        }
        if (fault.isDue && !alerted.has(`stuck ${bundle} ${id}`) && !alerted.has(`stuck  ${id}`))
          miss(`${bundle} at ${id}`);
      }
    }
    for (const alert of open) {
      if (!alert.subjects.some((id) => this.#mayLast(this.#shop(id), alert, now)))
        this.fail(alert, now, "is still open");
    }
    for (const backend of this.#fleet.backends)
      if (now >= backend.from && now < backend.until) this.#checkIncident(backend, open, now);
  }

  /** Call this at the end of the month. */
  checkBounds(): void {
    const bounds = [
      ["shops were bystanders in an alert", this.bystanders, this.named, BYSTANDERS],
      ["faults were taken for usual", this.takenForUsual.size, this.dueFaults, TAKEN_FOR_USUAL],
    ] as const;
    for (const [what, count, of, { few, share }] of bounds)
      if (count > few + share * of) this.violations.set(what, `${count} of ${of} ${what}`);
  }

  #shop(id: string): ShopState {
    return this.#shops[Number(id.slice(2))] as ShopState;
  }

  #deserves(shop: ShopState, { kind, bundle }: Told, now: number): boolean {
    const { faultFrom = now, until } = shop.silences.at(-1) ?? {};
    const isShared = (from: number, incidents: readonly Span[]): boolean =>
      incidents.some((incident) => from >= incident.from - 10 && from <= incident.until + 10);
    if (kind === "offline")
      return (
        until === Infinity &&
        (now - faultFrom >= this.#limits.offline || isShared(faultFrom, this.#fleet.carriers) || this.#isInOutage(shop))
      );
    return [...shop.faults].some(
      ([name, { firstFrom, from, until: end }]) =>
        (bundle ?? name) === name &&
        now - end < RECOVERY + GRACE &&
        (now - firstFrom >= this.#limits.stuck ||
          // A fault that returns within the hour still belongs to its incident.
          [from, firstFrom].some((start) =>
            isShared(
              start,
              this.#fleet.backends.filter(({ what }) => what === name),
            ),
          )),
    );
  }

  /** By the manual, it is news at once if half of the shops with one label have an outage. */
  #isInOutage(shop: ShopState): boolean {
    const { shops } = this.#fleet;
    const isOut = (each: ShopState | undefined): boolean =>
      each?.silences.at(-1)?.until === Infinity &&
      (each.silences.at(-1)?.faultFrom !== undefined || isFirstClosure(each));
    return Object.entries(shops[this.#shops.indexOf(shop)]?.labels ?? {}).some(([key, value]) => {
      const same = this.#shops.filter((_, index) => shops[index]?.labels?.[key] === value);
      return isOut(shop) && same.filter(isOut).length >= Math.max(3, same.length / 2);
    });
  }

  #mayLast(shop: ShopState, { kind, bundle }: Told, now: number): boolean {
    if (shop.troubles.some(isSilence)) return true;
    const lasts = ([name, { until }]: [string, Span]) => (bundle ?? name) === name && now - until < RECOVERY + GRACE;
    return kind === "stuck" && (now - shop.onlineSince < GRACE || [...shop.faults].some(lasts));
  }

  /** A silence is due when a shop that should be open has been away for the limit. */
  #isSilenceDue({ silences, troubles }: ShopState, isAlerted: boolean, now: number): boolean {
    const silence = silences.at(-1);
    if (silence?.until !== Infinity || silence.faultFrom === undefined) return false;
    if (this.#dueSilences.has(silence)) return true;
    const openSince = Math.max(silence.faultFrom, troubles.some(({ what }) => what === "closed") ? now : 0);
    const limit = silence.faultFrom > silence.from ? Math.max(LATE, this.#limits.offline) : this.#limits.offline;
    if (now - openSince < limit + 2 * GRACE) return false;
    // By the manual, an earlier silence at the same time makes this one usual for as long.
    const isHabit = [1, 2, 3, 7, 14, 21].some((days) =>
      silences.some(({ from, until }) => {
        const [then, end] = [silence.from - days * DAY, until + days * DAY];
        return then >= from - LATE && then < until && until !== Infinity && now < end + Math.max(LATE, limit) + GRACE;
      }),
    );
    if (isHabit && !isAlerted) {
      this.takenForUsual.add(silence);
      return false;
    }
    this.#dueSilences.add(silence);
    this.dueFaults += 1;
    return true;
  }

  /** An incident begins when a tenth of the shops, and at least three, can report it. */
  #checkIncident(backend: Trouble, open: readonly Told[], now: number): void {
    const incident = this.#incidents.get(backend);
    if (incident === undefined) {
      const { length } = this.#shops.filter(({ faults, troubles }) => {
        const { firstFrom = -1, until } = faults.get(backend.what) ?? {};
        return (
          until === Infinity && firstFrom >= backend.from && firstFrom < backend.from + 10 && !troubles.some(isSilence)
        );
      });
      if (length >= Math.max(3, this.#shops.length / 10)) this.#incidents.set(backend, { since: now, isTold: false });
    } else if (!incident.isTold) {
      incident.isTold = open.some(({ bundle, severity }) => bundle === backend.what && severity === "critical");
      if (incident.isTold) this.incidentDelays.push(now - incident.since);
      else if (now - incident.since >= 10)
        this.violations.set(
          `incident ${backend.from}`,
          `${timeOf(incident.since)}: the incident of ${backend.what} is late`,
        );
    }
  }
}

/**
 * Whether the shop's silence began with a closure that it has never had at this time of the week.
 */
function isFirstClosure({ silences }: ShopState): boolean {
  const { from = 0, faultFrom, until } = silences.at(-1) ?? {};
  const isEarlier = (other: Span): boolean =>
    other.from < from - DAY && (from - other.from + LATE) % (7 * DAY) < 2 * LATE;
  return until === Infinity && faultFrom !== from && !silences.some(isEarlier);
}

/** Whether the shop stays closed for longer than the manual excuses, compared with a week ago. */
function opensLate({ silences, troubles }: ShopState, now: number): boolean {
  const [from, then] = [(silences.at(-1)?.from ?? 0) - 7 * DAY, now - 7 * DAY];
  const isShorter = (other: Span): boolean => Math.abs(other.from - from) <= LATE && other.until + LATE <= then;
  return troubles.some(({ what }) => what === "closed") && silences.some(isShorter);
}

function timeOf(minute: number): string {
  return `day ${Math.floor(minute / DAY)} ${new Date(minute * 60_000).toISOString().slice(11, 16)}`;
}
