import { createHmac, createSecretKey, randomBytes } from "node:crypto";
import { readSiteAuthorization, siteChallenge } from "../../../shared/crypto/site-login.ts";
import type { PublicKey } from "../../../shared/crypto/ssh-public-key.ts";
import type { Clock } from "../../../shared/ports.ts";
import { areEqualSecrets } from "../request-guard.ts";

export interface SiteLoginOptions {
  fleet: string;
  /** Returns the report keys in a site's signed record, or undefined if the site has no record. */
  keysOf(site: string): readonly PublicKey[] | undefined;
  /** Returns true if the site may read the file at this decoded path of the mirror. */
  mayRead(site: string, path: string): boolean;
  clock: Pick<Clock, "monotonic">;
}

/**
 * A copied header gives access to the mirror for at most this long. After this time, a site needs
 * one extra request for a new nonce.
 */
const NONCE_LIFETIME_MS = 3_600_000;

/**
 * Sites sign a nonce to access the mirror. The hub stores no nonces. Instead, each nonce contains
 * its time, with a MAC whose key lives as long as this process.
 */
export class SiteLogin {
  private readonly options: SiteLoginOptions;
  private readonly secret = createSecretKey(randomBytes(32));
  /**
   * Caches each site's last valid login under the site's keys. A download repeats the login in
   * every request, and checking its signature takes longer than sending a small file.
   */
  private readonly lastLogins = new WeakMap<readonly PublicKey[], string>();

  constructor(options: SiteLoginOptions) {
    this.options = options;
  }

  challenge(): string {
    return siteChallenge(this.nonceOf(Math.floor(this.options.clock.monotonic())));
  }

  /**
   * Returns the site that has signed the header, or null if the login is not valid. `host` is the
   * name under which the request addresses this hub.
   */
  siteOf(authorization: string | undefined, host: string): string | null {
    const { fleet, keysOf, clock } = this.options;
    const credentials = readSiteAuthorization(authorization, { fleet, host });
    if (credentials === null) return null;
    const { nonce, site } = credentials.proof;
    const createdAt = Number.parseInt(nonce, 36);
    if (!areEqualSecrets(nonce, this.nonceOf(createdAt))) return null;
    const keys = keysOf(site);
    if (keys === undefined || clock.monotonic() - createdAt >= NONCE_LIFETIME_MS) return null;
    const login = `${host} ${authorization}`;
    if (!areEqualSecrets(login, this.lastLogins.get(keys) ?? "") && !credentials.isSignedBy(keys)) return null;
    this.lastLogins.set(keys, login);
    return site;
  }

  /** `path` is still encoded, as the request has it. */
  mayRead(site: string, path: string): boolean {
    try {
      return this.options.mayRead(site, decodeURIComponent(path));
    } catch {
      return false;
    }
  }

  private nonceOf(createdAt: number): string {
    const time = createdAt.toString(36);
    return `${time}.${createHmac("sha256", this.secret).update(time).digest("base64url")}`;
  }
}
