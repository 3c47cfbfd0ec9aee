import * as z from "zod/mini";
import type { ActionAnswer, ActionResultRequest, ActionRunRequest } from "../shared/contract/api/actions.ts";
import type { BundleRevertView } from "../shared/contract/api/bundle-revert.ts";
import type { DriveContent, VisitAnswer } from "../shared/contract/api/drives.ts";
import {
  type EventList,
  eventList,
  type FleetView,
  fleetView,
  type RevertView,
  type RolloutList,
  type RunView,
  revertView,
  rolloutList,
} from "../shared/contract/api/fleet.ts";
import type { FleetExport } from "../shared/contract/api/fleet-export.ts";
import type { JoinBatchView, JoinList, NewJoinBatch } from "../shared/contract/api/joins.ts";
import type { KnownAnswer, KnownRequest } from "../shared/contract/api/known.ts";
import type { LoginAnswer, loginCode } from "../shared/contract/api/login.ts";
import type { LogList, LogRequest } from "../shared/contract/api/logs.ts";
import type { AuditList } from "../shared/contract/api/people.ts";
import { isOlderRelease, VERSION_HEADER } from "../shared/contract/api/releases.ts";
import type { RepairAnswer, RepairBody } from "../shared/contract/api/repair.ts";
import {
  type FleetVerbAnswer,
  fleetVerbAnswer,
  meView,
  type Problem,
  type ProblemCode,
  problem,
  type SiteVerbAnswer,
  siteVerbAnswer,
  type VerbAnswer,
  verbAnswer,
} from "../shared/contract/api/verb.ts";
import { webAddressOf } from "../shared/contract/documents/root.ts";
import { validate } from "../shared/contract/documents/validate.ts";
import type { Visit } from "../shared/contract/messages/drive.ts";
import { AppError, messageOf } from "../shared/errors.ts";
import {
  HttpClient,
  type HttpClientOptions,
  type HttpRequest,
  type HttpResponse,
  readBody,
} from "../shared/http/http-client.ts";
import { proxyFor } from "../shared/http/proxy.ts";
import type { FleetVerb, SiteVerb } from "../shared/run-verbs.ts";
import { shellLine } from "../shared/shell-line.ts";
import { VERSION } from "../shared/version.ts";
import type { CliContext } from "./context.ts";
import { withDetails } from "./error-details.ts";
import { gitTextOrNull } from "./git/run-git.ts";
import { type Credentials, readCredentials } from "./login/credentials.ts";
import { findHub } from "./login/find-hub.ts";
import { readRootChain } from "./sign/root-chain.ts";
import { trustSystemAuthorities } from "./system-authorities.ts";

export interface HubOptions {
  hub?: string;
  tokenFile?: string;
}

const TIMEOUT_MS = 30_000;
/** From this size on, compiling the schema of an answer takes less time than it saves. */
const LARGE_ANSWER_CHARACTERS = 500_000;
const ANSWER_MAX_BYTES = 256 * 1024 * 1024;
const PROBLEM_MAX_BYTES = 64 * 1024;
const EVENTS_PER_PAGE = 500;
const UNAUTHORIZED = [401, 403];
/** A load balancer answers like this while it has no hub, or if the hub dies with a request. */
const GATEWAY_ERRORS: ReadonlySet<number> = new Set([502, 503, 504]);
/** These requests use POST, but only ask a site for something. */
const QUESTIONS = /\/(?:logs|result)$/;
const UNTRUSTED =
  "run this in the fleet repository, and let --hub be the address in its root, which pins the certificate";

interface EventQuery {
  site?: string | undefined;
  since?: string | undefined;
  until?: string | undefined;
  before?: number | undefined;
}

type Request = Pick<HttpRequest, "method" | "headers" | "body" | "onSend">;

/** An address at which the hub may be, with the person's login there. */
interface Candidate {
  server: HttpClientOptions;
  login: Credentials;
  pins: string;
}

interface Connection {
  http: HttpClient;
  url: string;
  login: Credentials["kind"];
  /** These are the pinned certificates, in the form that `HttpClient` takes. */
  pins: string;
}

/**
 * Calls the API of the hub that `--hub` or SKERRY_HUB names, or else of the hub in the fleet
 * repository's root. The client trusts the certificate that this root pins. The schemas of less
 * common routes are loaded on demand, because building them would slow the start of every command.
 */
export class HubClient {
  readonly #context: CliContext;
  readonly #options: HubOptions;
  readonly #closing = new AbortController();
  #candidates: Promise<Candidate[]> | undefined;
  #connection: Promise<Connection> | undefined;
  #isNewEnough = false;
  /** Becomes true when the hub has answered a request without an error. */
  hasAnswered = false;
  /** This is the version that the hub has named, even if it is too old for this program. */
  version: string | null = null;
  /**
   * After the first answer, this is when the certificate of the hub or its proxy expires, in ms.
   */
  certificateEndsAt: number | null = null;

  constructor(context: CliContext, options: HubOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Aborts the requests that have no answer yet. */
  async close(): Promise<void> {
    this.#closing.abort();
    (await this.#connection?.catch(() => undefined))?.http.close();
  }

  /** Makes the next request look for the hub again, which may be at another address by now. */
  async reconnect(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    (await connection?.catch(() => undefined))?.http.close();
  }

  /** Returns the hub's URL, with the certificate that the fleet repository's root pins. */
  async address(): Promise<{ url: string; pins: string }> {
    const { url, pins } = await this.#connect();
    return { url, pins };
  }

  /**
   * Returns true if the person has a login for the hub, or has named the hub. It sends no request.
   */
  async isInUse(): Promise<boolean> {
    this.#candidates ??= this.#readCandidates();
    const hasLogin = (await this.#candidates).some(({ login }) => login.kind !== "none");
    return hasLogin || (this.#options.hub ?? this.#context.env["SKERRY_HUB"]) !== undefined;
  }

  get<T>(schema: z.ZodMiniType<T>, path: string, query: Readonly<Record<string, string | undefined>> = {}): Promise<T> {
    const given = Object.entries(query).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]]));
    return this.#request(schema, given.length === 0 ? path : `${path}?${new URLSearchParams(given)}`);
  }

  /** Sends a change whose request does not name a person. */
  async send<T>(schema: z.ZodMiniType<T>, path: string, request: Request): Promise<T> {
    const { login } = await this.#connect();
    if (login === "none") throw this.#loginError(login, "usage");
    return this.#request(schema, path, request);
  }

  /**
   * Returns null if the hub's mirror does not have the file. The caller must read the body of a
   * GET.
   */
  async mirrorFile(method: "GET" | "HEAD", path: string, maxBytes: number): Promise<HttpResponse | null> {
    const { http, url: where, login } = await this.#connect();
    const url = `${where}/mirror/${path.split("/").map(encodeURIComponent).join("/")}`;
    const request = { method, url, maxBytes: Math.max(maxBytes, PROBLEM_MAX_BYTES), expects: UNAUTHORIZED };
    const response = await http.request(request).catch(unreachable(where));
    const { status } = response;
    if (status === 200 && method === "GET") return response;
    const text = Buffer.from(await readBody(response)).toString();
    if (status === 200 || status === 404) return status === 200 ? response : null;
    if (method === "HEAD") return await this.mirrorFile("GET", path, maxBytes);
    throw this.#refusal({ status, text, where }, login);
  }

  async fleet(bundle?: string): Promise<FleetExport> {
    const { fleetExport } = await import("../shared/contract/api/fleet-export.ts");
    return this.get(fleetExport, "/api/v1/fleet/export", { bundle });
  }

  sites(): Promise<FleetView> {
    return this.#request(fleetView, "/api/v1/fleet");
  }

  /** Returns events, newest first. `before` is `next` from the previous page. */
  events({ site, since, until, before }: EventQuery): Promise<EventList> {
    const page = { limit: String(EVENTS_PER_PAGE), before: before?.toString() };
    return this.get(eventList, "/api/v1/events", { site, since, until, ...page });
  }

  /** Returns audit entries, newest first. `before` is `next` from the previous page. */
  async audit(before?: number): Promise<AuditList> {
    const { auditList } = await import("../shared/contract/api/people.ts");
    const query = before === undefined ? "" : `&before=${before}`;
    return this.#request(auditList, `/api/v1/audit?limit=1000${query}`);
  }

  /** With a `commit` of `main`, the answer says whether the hub has read that commit. */
  rollouts({
    last,
    ...query
  }: {
    rollout?: string | undefined;
    run?: string;
    phase?: RunView["phase"] | "open";
    last?: number;
    commit?: string;
  }): Promise<RolloutList> {
    return this.get(rolloutList, "/api/v1/rollouts", { ...query, last: last?.toString() });
  }

  /** No run has this id, so the answer leaves out the runs with their long lists of sites. */
  rolloutsWithoutRuns(): Promise<RolloutList> {
    return this.rollouts({ run: "none", last: 1 });
  }

  revertPreview({ id, rollout }: Pick<RunView, "id" | "rollout">): Promise<RevertView> {
    return this.#request(revertView, `/api/v1/rollouts/${rollout}/runs/${id}/return`);
  }

  runVerb({ id, rollout }: Pick<RunView, "id" | "rollout">, verb: string, body: object): Promise<VerbAnswer> {
    return this.#post(verbAnswer, `/api/v1/rollouts/${rollout}/runs/${id}/${verb}`, body);
  }

  async revertBundle(path: string, body: object): Promise<BundleRevertView> {
    const { bundleRevertView } = await import("../shared/contract/api/bundle-revert.ts");
    return this.#post(bundleRevertView, path, body);
  }

  runSiteVerb(site: string, verb: SiteVerb | "revert", body: object): Promise<SiteVerbAnswer> {
    return this.#post(siteVerbAnswer, `/api/v1/sites/${encodeURIComponent(site)}/${verb}`, body);
  }

  async logs(site: string, request: LogRequest): Promise<LogList> {
    const { logList } = await import("../shared/contract/api/logs.ts");
    return this.#post(logList, `/api/v1/sites/${encodeURIComponent(site)}/logs`, request);
  }

  async repair(site: string, verb: RepairAnswer["verb"], body: RepairBody): Promise<RepairAnswer> {
    const { repairAnswer } = await import("../shared/contract/api/repair.ts");
    return this.#post(repairAnswer, `/api/v1/sites/${encodeURIComponent(site)}/${verb}`, body);
  }

  async action(
    site: string,
    verb: "run" | "result",
    body: ActionRunRequest | ActionResultRequest,
  ): Promise<ActionAnswer> {
    const { actionAnswer } = await import("../shared/contract/api/actions.ts");
    return this.#post(actionAnswer, `/api/v1/sites/${encodeURIComponent(site)}/${verb}`, body);
  }

  async markKnown(request: KnownRequest): Promise<KnownAnswer> {
    const { knownAnswer } = await import("../shared/contract/api/known.ts");
    return this.#post(knownAnswer, "/api/v1/known", request);
  }

  runFleetVerb(verb: FleetVerb, body: object): Promise<FleetVerbAnswer> {
    return this.#post(fleetVerbAnswer, `/api/v1/fleet/${verb}`, body);
  }

  async joins(): Promise<JoinList> {
    const { joinList } = await import("../shared/contract/api/joins.ts");
    return this.#request(joinList, "/api/v1/joins");
  }

  async createJoinBatch(batch: NewJoinBatch): Promise<JoinBatchView> {
    const { joinBatchView } = await import("../shared/contract/api/joins.ts");
    return this.#post(joinBatchView, "/api/v1/joins", batch);
  }

  async revokeJoinBatch(name: string, named: string | undefined): Promise<JoinBatchView> {
    const { joinBatchView } = await import("../shared/contract/api/joins.ts");
    const who = named ?? (await this.#ownName());
    const query = who === undefined ? "" : `?who=${encodeURIComponent(who)}`;
    return this.#request(joinBatchView, `/api/v1/joins/${encodeURIComponent(name)}${query}`, { method: "DELETE" });
  }

  async driveContent(site: string): Promise<DriveContent> {
    const { driveContent } = await import("../shared/contract/api/drives.ts");
    return this.#request(driveContent, `/api/v1/sites/${encodeURIComponent(site)}/drive`);
  }

  async importVisit(body: { visit: Visit; who: string | undefined }): Promise<VisitAnswer> {
    const { visitAnswer } = await import("../shared/contract/api/drives.ts");
    return this.#post(visitAnswer, "/api/v1/visits", body);
  }

  /** Returns the URL of the page on which a person allows `skerry login` to sign in. */
  async loginPage(asked: Readonly<Record<string, string>>): Promise<string> {
    const path = `/login/command?${new URLSearchParams(asked)}`;
    const answer = await this.#ask(path, {});
    if (answer.status !== 200) throw this.#refusal(answer, "none");
    return answer.where + path;
  }

  async startSession(code: z.infer<typeof loginCode>): Promise<LoginAnswer> {
    const { loginAnswer } = await import("../shared/contract/api/login.ts");
    return this.#request(loginAnswer, "/login/command/session", jsonRequest(code));
  }

  async endSession(): Promise<void> {
    await this.#ask("/logout", { method: "POST" });
  }

  async #post<T>(schema: z.ZodMiniType<T>, path: string, body: object & { who?: string | undefined }): Promise<T> {
    const { login } = await this.#connect();
    if (login === "none") throw this.#loginError(login, "usage");
    return this.#request(schema, path, jsonRequest({ ...body, who: body.who ?? (await this.#ownName()) }));
  }

  /**
   * Finds a name for the sender of a command, because the shared token does not identify anybody.
   */
  async #ownName(): Promise<string | undefined> {
    if ((await this.#connect()).login !== "shared") return undefined;
    const { repo, env } = this.#context;
    return (await gitTextOrNull(repo(), ["config", "user.name"])) || env["USER"] || env["USERNAME"] || "unknown";
  }

  async #request<T>(schema: z.ZodMiniType<T>, path: string, request: Request = {}): Promise<T> {
    const isApi = path.startsWith("/api/");
    // An old hub would carry out a change before its answer shows that it is too old.
    if (isApi && request.method !== undefined && !this.#isNewEnough) await this.#request(meView, "/api/v1/me");
    const isChange = isApi && request.method !== undefined && !QUESTIONS.test(path);
    const answer = await (isChange ? this.#askForChange(path, request) : this.#ask(path, request));
    const body = parseAnswer(answer);
    if (isApi) this.#requireNewEnough(answer);
    if (answer.status >= 300) throw this.#refusal(answer, (await this.#connect()).login);
    this.hasAnswered = true;
    return validate(answer.text.length > LARGE_ANSWER_CHARACTERS ? z.compile(schema) : schema, body, "answer");
  }

  /**
   * Once a change may have reached the hub, only the hub's own answer proves that it has failed. A
   * hub that was frozen even carries it out after this program has given up.
   */
  async #askForChange(path: string, request: Request): Promise<Answer> {
    let sends = 0;
    const answer = await this.#ask(path, { ...request, onSend: () => void (sends += 1) }).catch((cause: unknown) => {
      throw sends === 0 || !(cause instanceof AppError) ? cause : unknownOutcome(cause);
    });
    if (answer.status < 300) return answer;
    // A request is sent again if its connection breaks, and the hub may have read the first one.
    const isCertain = sends === 1 && (answer.status < 500 || isUnavailable(answer));
    if (isCertain) return answer;
    throw unknownOutcome(new AppError("unreachable", `the answer is ${summaryOf(answer)}`, { where: answer.where }));
  }

  /** Throws `unsupported` if the hub is of an older release than this program. */
  #requireNewEnough({ status, version, where }: Answer): void {
    // A hub names its version only once it has accepted the address and the login of a request.
    if (version === undefined && status >= 400 && ![400, 404].includes(status)) return;
    this.version = version ?? null;
    this.#isNewEnough = version !== undefined && !isOlderRelease(version, VERSION);
    if (this.#isNewEnough) return;
    const which = version === undefined ? "" : `, because it has version ${version}`;
    throw new AppError("unsupported", `the hub is too old for skerry ${VERSION}${which}`, {
      where,
      fix: "upgrade the hub first, or use the skerry of the hub's release",
    });
  }

  #refusal(answer: Answer, login: Connection["login"]): AppError {
    const { code, detail, fix } = validate(problem, parseAnswer(answer), "answer");
    if (code === "unauthorized" && login !== "token") return this.#loginError(login, "sender");
    return new AppError(ERROR_CODES[code] ?? "unsupported", detail, { fix });
  }

  #loginError(login: Connection["login"], code: AppError["code"]): AppError {
    const { hub } = this.#options;
    const command = `\`skerry login${hub === undefined ? "" : ` --hub ${shellLine(hub)}`}\``;
    if (login === "session") return new AppError(code, "your session has ended", { fix: `run ${command}` });
    return new AppError(code, "you are not signed in", {
      fix: `run ${command}, or set SKERRY_TOKEN_FILE or SKERRY_TOKEN`,
    });
  }

  async #ask(path: string, request: Request): Promise<Answer> {
    const { http, url: where } = await this.#connect();
    const headers = { ...request.headers, "accept-encoding": "gzip" };
    const options = { ...request, headers, url: where + path, maxBytes: ANSWER_MAX_BYTES, expects: UNAUTHORIZED };
    const ask = async () => {
      const response = await http.request(options);
      this.certificateEndsAt ??= response.certificateEndsAt?.() ?? null;
      const text = Buffer.from(await readBody(response)).toString();
      return { status: response.status, text, version: response.headers[VERSION_HEADER]?.toString() };
    };
    const answer = await this.#context.progress.during("waiting for the hub", ask).catch(unreachable(where));
    return { ...answer, where };
  }

  #connect(): Promise<Connection> {
    this.#connection ??= this.#open();
    return this.#connection;
  }

  async #open(): Promise<Connection> {
    this.#candidates ??= this.#readCandidates();
    const candidates = await this.#candidates;
    if (candidates.some((each) => needsSystemAuthorities(each, this.#context.env))) trustSystemAuthorities();
    const { server, login, pins } = await findHub(candidates, this.#closing.signal);
    const http = new HttpClient({
      ...server,
      ...(login.kind !== "none" && { authorization: `Bearer ${login.secret}` }),
    });
    return { http, url: server.url, login: login.kind, pins };
  }

  async #readCandidates(): Promise<Candidate[]> {
    const { env, repo } = this.#context;
    // Commands that only query the hub must also work outside a fleet repository.
    const root = await readRootChain(repo()).catch(() => null);
    const hubs = root?.newest.document.hubs ?? [];
    const named = this.#options.hub ?? env["SKERRY_HUB"];
    const addresses = named === undefined ? hubs.flatMap((hub) => webAddressOf(hub) ?? []) : [named];
    const [address] = addresses;
    if (address === undefined || !/^https?:\/\/[^/]/.test(address)) {
      const source = this.#options.hub === undefined ? "SKERRY_HUB" : "--hub";
      throw new AppError("usage", address === undefined ? "no hub is set" : `${source} is not an HTTP address`, {
        fix: "set --hub or SKERRY_HUB to an address such as https://hub.example.com, or run this in the fleet repository",
      });
    }
    const candidates: Candidate[] = [];
    for (const url of addresses.map((each) => each.replace(/\/+$/, ""))) {
      const pinned = hubs.find((hub) => webAddressOf(hub) === new URL(url).origin);
      const pins = pinned?.ca ?? "";
      const login = await readCredentials(url, this.#options.tokenFile, this.#context, pinned && root?.chain[0]);
      const server = { url, ...(url.startsWith("https:") && { pins, proxy: env }), idleTimeoutMs: TIMEOUT_MS };
      candidates.push({ server, login, pins });
    }
    return candidates;
  }
}

function needsSystemAuthorities({ server: { url }, pins }: Candidate, env: NodeJS.ProcessEnv): boolean {
  return url.startsWith("https:") && (pins === "" || proxyFor(new URL(url), env)?.protocol === "https:");
}

interface Answer {
  status: number;
  text: string;
  /** This is the version of the hub, if the answer names it. */
  version?: string | undefined;
  /** This is the hub's URL. */
  where: string;
}

function unreachable(where: string): (cause: unknown) => never {
  return (cause: unknown) => {
    const reason = messageOf(cause);
    const isUntrusted = cause instanceof AppError && cause.code === "signature";
    throw withDetails(cause, {
      message: `cannot reach the hub: ${reason}`,
      where,
      ...(isUntrusted && { fix: UNTRUSTED }),
    });
  };
}

function unknownOutcome(cause: AppError): AppError {
  const message = `${cause.message}. It is unknown whether the hub has carried out the command, or will still do so`;
  return new AppError("unreachable", message, {
    where: cause.where,
    fix: "when the hub answers again, look for the command in `skerry fleet events`, and repeat it if it is missing",
    cause,
  });
}

/** Returns null if something else than the hub has written the answer. */
function problemIn({ text }: Answer): Problem | null {
  try {
    return problem.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

/** With this answer, the hub itself says what has become of the request. */
function isUnavailable(answer: Answer): boolean {
  return answer.status === 503 && problemIn(answer) !== null;
}

function summaryOf(answer: Answer): string {
  const detail = problemIn(answer)?.detail;
  return detail === undefined ? `HTTP ${answer.status}` : `"${detail}"`;
}

function parseAnswer(answer: Answer): unknown {
  const { status, text, where } = answer;
  if (GATEWAY_ERRORS.has(status) && problemIn(answer) === null)
    throw new AppError("unreachable", `cannot reach the hub: a proxy answers HTTP ${status}`, { where });
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new AppError("malformed", `not a hub: it answers HTTP ${status} without JSON`, { where, cause });
  }
}

function jsonRequest(body: object): Request {
  return {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: Buffer.from(JSON.stringify(body)),
  };
}

const ERROR_CODES: Readonly<Record<ProblemCode, AppError["code"]>> = {
  "bad-request": "usage",
  unauthorized: "sender",
  forbidden: "sender",
  "not-found": "not-found",
  conflict: "busy",
  "too-large": "usage",
  misdirected: "usage",
  busy: "unreachable",
  unavailable: "unreachable",
  internal: "internal",
};
