import { createHmac } from "node:crypto";
import type { Context } from "hono";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { type Credential, currentValue } from "../../../shared/files/follow-files.ts";
import { problemResponse } from "../problem-response.ts";
import { areEqualSecrets } from "../request-guard.ts";

export const HOOK_MAX_BYTES = 1024 * 1024;
const MAX_CLOCK_SKEW_MS = 300_000;
/** The hub remembers this many requests, so that a replayed request does not cause another poll. */
const MAX_REMEMBERED = 1_000;

const DELIVERY_IDS = [
  "x-github-delivery",
  "x-gitea-delivery",
  "x-gitlab-event-uuid",
  "webhook-id",
  "x-request-uuid", // Bitbucket Cloud
  "x-request-id", // Bitbucket Data Center
];

type Header = (name: string) => string | undefined;

/**
 * `POST /hooks/git` causes a poll of the fleet repository. The content of the request is not used.
 */
export class GitHook {
  readonly #secret: Credential | undefined;
  readonly #now: () => number;
  readonly #onPush: () => void;
  readonly #seen = new Set<string>();

  constructor(options: { secret: Credential | undefined; now(): number; onPush(): void }) {
    this.#secret = options.secret;
    this.#now = options.now;
    this.#onPush = options.onPush;
  }

  async handle(context: Context): Promise<Response> {
    if (this.#secret === undefined) {
      return problemResponse("not-found", "this hub takes no webhooks", {
        fix: "write a long random secret to a file, name the file as `http.hookSecretFile`, and give the secret to the Git server",
      });
    }
    const body = new Uint8Array(await context.req.arrayBuffer());
    const refused = checkSignature((name) => context.req.header(name), body, currentValue(this.#secret), this.#now());
    if (refused !== null)
      return problemResponse("unauthorized", refused, { fix: "give the Git server the hub's secret" });
    if (!this.#isRepeated(context, body)) this.#onPush();
    return new Response(null, { status: 202 });
  }

  #isRepeated(context: Context, body: Uint8Array): boolean {
    const id = DELIVERY_IDS.map((name) => context.req.header(name)).find((value) => value !== undefined);
    const key = sha256Hex(`${id ?? ""} ${Buffer.from(body).toString("latin1")}`);
    if (this.#seen.has(key)) return true;
    this.#seen.add(key);
    const [oldest] = this.#seen;
    if (this.#seen.size > MAX_REMEMBERED && oldest !== undefined) this.#seen.delete(oldest);
    return false;
  }
}

/**
 * Returns the reason why the signature is refused, or null if it is valid in the format of a known
 * Git server.
 */
function checkSignature(header: Header, body: Uint8Array, secret: string, now: number): string | null {
  const hex = createHmac("sha256", secret).update(body).digest("hex");
  const github = header("x-hub-signature-256");
  if (github !== undefined)
    return areEqualSecrets(github, `sha256=${hex}`) ? null : "X-Hub-Signature-256 does not match";
  const gitea = header("x-gitea-signature") ?? header("x-forgejo-signature");
  if (gitea !== undefined) return areEqualSecrets(gitea, hex) ? null : "X-Gitea-Signature does not match";
  const bitbucket = header("x-hub-signature");
  if (bitbucket !== undefined)
    return areEqualSecrets(bitbucket, `sha256=${hex}`) ? null : "X-Hub-Signature does not match";
  const dated = header("webhook-signature");
  if (dated !== undefined) return checkStandardWebhook(dated, header, body, secret, now);
  // GitLab without a signing token sends the secret itself.
  const token = header("x-gitlab-token");
  if (token !== undefined) return areEqualSecrets(token, secret) ? null : "X-Gitlab-Token does not match";
  return "the request is not signed";
}

/**
 * Checks the format of https://www.standardwebhooks.com, which GitLab uses with a signing token.
 */
function checkStandardWebhook(
  signatures: string,
  header: Header,
  body: Uint8Array,
  secret: string,
  now: number,
): string | null {
  const id = header("webhook-id") ?? "";
  const at = header("webhook-timestamp") ?? "";
  if (!/^\d{1,12}$/.test(at) || Math.abs(now - Number(at) * 1000) > MAX_CLOCK_SKEW_MS)
    return "webhook-timestamp is missing, or more than 5 minutes off";
  const key = secret.startsWith("whsec_") ? Buffer.from(secret.slice(6), "base64") : secret;
  const expected = createHmac("sha256", key).update(`${id}.${at}.`).update(body).digest("base64");
  return signatures.split(" ").some((signature) => areEqualSecrets(signature, `v1,${expected}`))
    ? null
    : "webhook-signature does not match";
}
