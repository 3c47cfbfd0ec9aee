import type { Site, UsedPassword } from "./site.ts";

const MAX_STARTS = 8;

/**
 * Each of a site's passwords is valid only once. Password numbers are compared only within one
 * start of the agent, because the next start may have another clock or run on another machine.
 */
export class UsedPasswords {
  private readonly storedSite: (site: string) => Site | undefined;
  /** Holds the passwords of the sites that have connected since this hub started. */
  private readonly used = new Map<string, readonly UsedPassword[]>();

  constructor(storedSite: (site: string) => Site | undefined) {
    this.storedSite = storedSite;
  }

  /** A new password must have a higher number than this method returns. */
  lastNumber(site: string, boot: string): number {
    return this.usedBy(site).find((used) => used.boot === boot)?.number ?? 0;
  }

  add(site: string, { boot, number }: UsedPassword): void {
    const others = this.usedBy(site).filter((used) => used.boot !== boot);
    this.used.set(site, [...others, { boot, number }].slice(-MAX_STARTS));
  }

  /** Returns the site with its last passwords, so that the caller can store them. */
  recordIn(site: Site): Site {
    const passwords = this.used.get(site.id);
    return passwords === undefined ? site : { ...site, passwords };
  }

  private usedBy(site: string): readonly UsedPassword[] {
    return this.used.get(site) ?? this.storedSite(site)?.passwords ?? [];
  }
}
