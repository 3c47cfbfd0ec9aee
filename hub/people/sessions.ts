import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";
import type { AuditEntry, Origin } from "../../shared/audit/entry.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import type { Grant } from "../../shared/grants/grant.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { IdentityProvider } from "./identity-provider.ts";
import type { ProviderUser } from "./provider-claims.ts";
import { isRefreshDue, latestEnd, type ProviderProof, type Session, sessionEnd } from "./session.ts";
import { grantsOf, type TokenOwner } from "./token-owner.ts";

interface SessionChange {
  sessions?: readonly Session[];
  endedSessions?: readonly string[];
  audit?: readonly AuditEntry[];
}

export interface SessionsOptions {
  stored: readonly Session[];
  writer: { commit(effect: "session", change: SessionChange): Promise<void> };
  store: { findPerson(hash: string): Promise<TokenOwner | null>; listPeople(): Promise<readonly TokenOwner[]> };
  /** This is null if people sign in only with tokens. */
  provider: Pick<IdentityProvider, "refresh" | "revoke"> | null;
  /** What the members of a group may do. */
  groups: readonly (Grant & { group: string })[];
  clock: Pick<Clock, "now">;
  log: Log;
}

/** Who has a session, and until when. */
export interface SignedIn {
  name: string;
  aliases: readonly string[];
  grants: readonly Grant[];
  /** When the session ends, in ms since 1970. */
  until: number;
}

/** How often the time of the last request is stored. */
const USED_STORED_MS = 300_000;
/** After a failure, the provider is not asked again for this long. */
const RETRY_MS = 30_000;

/**
 * The sessions of people who signed in with a browser or `skerry login`. Sessions survive a restart
 * of the hub.
 */
export class Sessions {
  private readonly options: SessionsOptions;
  /** The sessions by id. */
  private readonly sessions: Map<string, Session>;
  private readonly refreshes = new Map<string, Promise<void>>();
  /**
   * The time is kept per session, so that one failing refresh does not delay the others, which
   * would let them keep outdated roles.
   */
  private readonly retryAt = new WeakMap<ProviderProof, number>();

  constructor(options: SessionsOptions) {
    this.options = options;
    this.sessions = new Map(options.stored.map((session) => [session.id, session]));
  }

  /** Returns the secret for the cookie, or null for an unknown token. */
  startWithToken(token: string, origin: Origin): Promise<string | null> {
    return this.startWithTokenHash(sha256Hex(token), origin);
  }

  /** `machine` names the machine on which `skerry login` runs. */
  async startWithTokenHash(hash: string, origin: Origin, machine?: string): Promise<string | null> {
    const owner = await this.options.store.findPerson(hash);
    return owner && this.start(owner.name, origin, () => ({ kind: "token", hash }), machine);
  }

  /** Throws `sender` if none of the person's groups has a role. */
  async startWithUser(user: ProviderUser, origin: Origin, machine?: string): Promise<string> {
    if (this.grantsOf(user).length === 0) {
      const named = user.groups.length === 0 ? "the identity provider names no groups" : user.groups.join(", ");
      throw new AppError("sender", `${user.name} has no role at this hub. Groups: ${named.slice(0, 300)}`, {
        fix: "ask an administrator to add one of your groups to `login.groups` in the hub's configuration",
      });
    }
    const named = await this.withKnownName(user);
    return this.start(named.name, origin, (secret) => this.proofOf(named, secret), machine);
  }

  /**
   * Returns the hash of the token with which the session began, or null if it began at the identity
   * provider.
   */
  tokenHashOf(secret: string): string | null {
    const by = this.sessions.get(sha256Hex(secret))?.by;
    return by?.kind === "token" ? by.hash : null;
  }

  /**
   * Returns null if the session has ended. With `isUse`, the call counts as activity and postpones
   * the idle timeout.
   */
  async find(secret: string, { isUse }: { isUse: boolean }): Promise<SignedIn | null> {
    const id = sha256Hex(secret);
    await this.refresh(id, secret);
    const session = this.sessions.get(id);
    if (session === undefined) return null;
    const now = this.options.clock.now();
    const owner = await this.ownerOf(session);
    if (owner === null || owner.grants.length === 0 || sessionEnd(session) <= now) {
      await this.end(secret);
      return null;
    }
    const used = isUse && now - session.usedAt >= USED_STORED_MS ? { ...session, usedAt: now } : session;
    if (used !== session) await this.save(used);
    return { ...owner, until: sessionEnd(used) };
  }

  async end(secret: string): Promise<void> {
    await this.delete([sha256Hex(secret)]);
  }

  async signOut(secret: string, origin: Origin): Promise<void> {
    const session = this.sessions.get(sha256Hex(secret));
    const owner = session && (await this.ownerOf(session));
    if (owner) await this.options.writer.commit("session", { audit: [this.entry("sign-out", owner.name, origin)] });
    await this.end(secret);
    if (session?.by.kind === "provider") await this.revoke(session.by, secret);
  }

  /** Records in the audit log that somebody is guessing tokens. */
  async recordGuesses(count: number, origin: Origin): Promise<void> {
    const entry = { ...this.entry("refuse-sign-in", "unknown", origin), after: { wrongTokens: count } };
    await this.options.writer.commit("session", { audit: [entry] });
  }

  private async start(
    name: string,
    origin: Origin,
    proof: (secret: string) => Session["by"],
    machine: string | undefined,
  ): Promise<string> {
    const secret = randomBytes(32).toString("base64url");
    const now = this.options.clock.now();
    await this.delete([...this.sessions.values()].filter((old) => latestEnd(old) <= now).map(({ id }) => id));
    const by = proof(secret);
    const session = { id: sha256Hex(secret), startedAt: now, usedAt: now, by };
    const isCommand = machine !== undefined;
    const entry = {
      ...this.entry("sign-in", name, { ...origin, by: isCommand ? "login" : "session" }),
      after: { with: by.kind, ...(isCommand && { machine }) },
    };
    await this.save(session, [entry]);
    return secret;
  }

  private entry(action: string, who: string, origin: Origin): AuditEntry {
    const at = formatTimestamp(this.options.clock.now());
    return { at, who, ...origin, action, target: null, reason: null, before: null, after: null };
  }

  private async save(session: Session, audit: readonly AuditEntry[] = []): Promise<void> {
    await this.options.writer.commit("session", { sessions: [session], audit });
    this.sessions.set(session.id, session);
  }

  private async delete(ids: readonly string[]): Promise<void> {
    const ended = ids.filter((id) => this.sessions.delete(id));
    if (ended.length > 0) await this.options.writer.commit("session", { endedSessions: ended });
  }

  private async ownerOf({ by }: Session): Promise<Omit<SignedIn, "until"> | null> {
    if (by.kind === "provider") return { name: by.name, aliases: by.aliases ?? by.emails, grants: this.grantsOf(by) };
    const owner = await this.options.store.findPerson(by.hash);
    return owner && { name: owner.name, aliases: owner.emails, grants: grantsOf(owner) };
  }

  private grantsOf({ groups }: Pick<ProviderUser, "groups">): Grant[] {
    return this.options.groups.flatMap(({ group, ...grant }) => (groups.includes(group) ? [grant] : []));
  }

  /** Providers accept a refresh token only once, so concurrent requests share one refresh. */
  private async refresh(id: string, secret: string): Promise<void> {
    const by = this.sessions.get(id)?.by;
    const now = this.options.clock.now();
    if (by?.kind !== "provider" || now < (this.retryAt.get(by) ?? 0) || !isRefreshDue(by, now)) return;
    const running = this.refreshes.get(id) ?? this.askProvider(id, by, secret);
    this.refreshes.set(id, running);
    await running.finally(() => this.refreshes.delete(id));
  }

  /**
   * While the provider is unreachable, the person keeps their groups, until the session expires.
   */
  private async askProvider(id: string, by: ProviderProof, secret: string): Promise<void> {
    const { provider, clock, log } = this.options;
    if (provider === null || by.refreshToken === null) return;
    try {
      const user = await provider.refresh(unseal(by.refreshToken, secret), by.subject);
      const proof = this.proofOf(await this.withKnownName(user), secret);
      const session = this.sessions.get(id);
      if (session !== undefined) await this.save({ ...session, by: proof });
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      log.warn({ person: by.name, code: error.code }, `reading the groups of ${by.name} failed: ${formatError(error)}`);
      if (error.code === "sender") await this.end(secret);
      else this.retryAt.set(by, clock.now() + RETRY_MS);
    }
  }

  /**
   * A failure is only logged, because the session has already ended and the hub has deleted its
   * only copy of the token.
   */
  private async revoke({ name, refreshToken }: ProviderProof, secret: string): Promise<void> {
    const { provider, log } = this.options;
    try {
      if (refreshToken !== null) await provider?.revoke(unseal(refreshToken, secret));
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      log.warn({ person: name, code: error.code }, `revoking the token of ${name} failed: ${formatError(error)}`);
    }
  }

  private proofOf(user: ProviderUser, secret: string): ProviderProof {
    const refreshToken = user.refreshToken && seal(user.refreshToken, secret);
    return { ...user, kind: "provider", confirmedAt: this.options.clock.now(), refreshToken };
  }

  /**
   * If the person also has a token, its name is used, because one person with two names could
   * approve twice.
   */
  private async withKnownName(user: ProviderUser): Promise<ProviderUser> {
    const people = await this.options.store.listPeople();
    const owner = people.find(({ emails }) => emails.some((address) => user.emails.includes(address)));
    const { aliases = user.emails } = user;
    const possibleOwners = people.filter(({ emails }) => emails.some((address) => aliases.includes(address)));
    const more = possibleOwners.flatMap(({ name, emails }) => [name, ...emails]);
    return { ...user, name: owner?.name ?? user.name, aliases: [...new Set([...aliases, ...more])] };
  }
}

const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Encrypts with AES-256-GCM, using a key that is derived from a random secret. */
function seal(text: string, secret: string): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv("aes-256-gcm", keyOf(secret), nonce);
  const sealed = Buffer.concat([cipher.update(text, "utf8"), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), sealed]).toString("base64url");
}

/** Throws if the secret is wrong. */
function unseal(sealed: string, secret: string): string {
  const bytes = Buffer.from(sealed, "base64url");
  const decipher = createDecipheriv("aes-256-gcm", keyOf(secret), bytes.subarray(0, NONCE_BYTES));
  decipher.setAuthTag(bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
  return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()]).toString("utf8");
}

function keyOf(secret: string): Buffer {
  return Buffer.from(hkdfSync("sha256", secret, "", "skerry-session", 32));
}
