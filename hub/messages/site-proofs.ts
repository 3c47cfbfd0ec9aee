import { topicOf } from "../../shared/contract/messages/protocol.ts";
import { verifyConnectPassword } from "../../shared/crypto/connect-password.ts";
import { encodeUnsigned } from "../../shared/crypto/signed-message.ts";
import type { PublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { type UsedPasswords } from "../fleet/used-passwords.ts";
import { openMessage } from "./open-message.ts";

export interface SiteProofsOptions {
  fleet: string;
  /** Returns the report keys in a site's signed record, or undefined if the site has no record. */
  keysOf(site: string): readonly PublicKey[] | undefined;
  /** Returns the hub addresses from all roots that this hub knows. */
  hubUrls(): readonly string[];
  passwords: UsedPasswords;
}

/**
 * Verifies that a connection belongs to the site that it names. The CONNECT password keeps
 * strangers out. A password could be replayed, so the site must also sign the answer to a new
 * challenge before the hub sends it anything else.
 */
export class SiteProofs {
  private readonly options: SiteProofsOptions;

  constructor(options: SiteProofsOptions) {
    this.options = options;
  }

  /** Returns the reason why the password does not prove the site, or null if it does. */
  passwordProblem(site: string, password: string): string | null {
    const { fleet, keysOf, hubUrls, passwords } = this.options;
    const proof = verifyConnectPassword(password, { fleet, site, keys: keysOf(site) ?? [] });
    if (proof === null) return "connects with a password that no key of its site record signed";
    const urls = hubUrls();
    if (urls.length > 0 && !urls.includes(proof.hub)) return `connects with a password for the hub ${proof.hub}`;
    const last = passwords.lastNumber(site, proof.boot);
    if (proof.number <= last) return `connects with the number ${proof.number}, after ${last}`;
    passwords.add(site, proof);
    return null;
  }

  question(site: string, id: string): { topic: string; frame: Uint8Array } {
    const topic = topicOf(this.options.fleet, site, "down/identify");
    return { topic, frame: encodeUnsigned(JSON.stringify({ id }), "plain") };
  }

  readAnswer(site: string, id: string, message: { topic: string; frame: Uint8Array }): { proxy: string | null } | null {
    const { fleet, keysOf } = this.options;
    if (message.topic !== topicOf(fleet, site, "up/answer")) return null;
    try {
      const opened = openMessage({ ...message, client: site }, { fleet, keysOf });
      return opened.kind === "answer" && opened.body.id === id ? { proxy: opened.body.proxy ?? null } : null;
    } catch {
      return null;
    }
  }
}
