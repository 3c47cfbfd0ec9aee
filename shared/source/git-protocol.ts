/**
 * Implements the part of Git's protocol that reads branches: pkt-lines (gitprotocol-common(5)),
 * `ls-refs` and `fetch` in version 2 (gitprotocol-v2(5)), and their equivalents in version 1 for
 * older servers.
 */
import { AppError } from "../errors.ts";

export const SERVICE = "git-upload-pack";
/** Matches the branches that belong to a fleet. The repository may have other branches too. */
const BRANCH = /^refs\/heads\/(main|trust|sites-[0-9a-f]|bundles\/[a-z0-9-]{1,63})$/;
export const BRANCHES = ["main", "trust", "sites-", "bundles/"];
/** This is enough for about 60,000 branches. A fleet has a few dozen. */
export const HEADS_MAX_BYTES = 4 * 1024 * 1024;
export const FLUSH = "0000";
const DELIMITER = "0001";

export type Packet = Uint8Array | "flush" | "delimiter";

function packetLine(text: string): string {
  return `${(text.length + 5).toString(16).padStart(4, "0")}${text}\n`;
}

/** Builds the request that lists the branches with these prefixes. */
export function lsRefsRequest(prefixes: readonly string[]): Uint8Array {
  const lines = prefixes.map((prefix) => packetLine(`ref-prefix refs/heads/${prefix}`));
  return Buffer.from([packetLine("command=ls-refs"), DELIMITER, ...lines, FLUSH].join(""));
}

/** With `thin-pack`, deltas may be based on objects that the client already has. */
const FETCH = ["thin-pack", "ofs-delta", "no-progress"];

/**
 * Asks for the objects in `want` and for all that they refer to, except those that the commit
 * `have` includes.
 */
export interface Wanted {
  want: readonly string[];
  have: string | null;
  /** Limits the history to this many commits. */
  depth?: number | undefined;
  /** Leaves out the folders and files that `want` does not name, as a partial clone does. */
  isPartial?: true;
}

/** Throws `unsupported` unless a server with these capabilities can answer a partial fetch. */
export function requirePartialFetch(offered: ReadonlySet<string>): void {
  // Only protocol version 2 has this line. It also lets a client ask for any object by its id.
  if (![...offered].some((line) => /^fetch=.*\bfilter\b/.test(line))) throw noPartialFetch();
}

function noPartialFetch(): AppError {
  return new AppError("unsupported", "the Git server does not allow partial clones");
}

export function fetchRequest({ want, have, depth, isPartial }: Wanted): Uint8Array {
  const lines = [
    packetLine("command=fetch"),
    DELIMITER,
    ...FETCH.map(packetLine),
    ...want.map((id) => packetLine(`want ${id}`)),
    ...(isPartial ? [packetLine("filter tree:0")] : []),
    ...depthLines(depth),
    ...haveLines(have),
  ];
  return Buffer.from([...lines, packetLine("done"), FLUSH].join(""));
}

/**
 * Builds the fetch request for protocol version 1. Some servers answer 400 to a capability that
 * they did not offer. Azure DevOps answers 400 without `multi_ack`, which only changes the lines
 * before the pack.
 */
export function fetchRequestV1(offered: ReadonlySet<string>, { want, have, depth }: Wanted): Uint8Array {
  const sideBand = ["side-band-64k", "side-band"].find((name) => offered.has(name));
  if (sideBand === undefined) throw new AppError("unsupported", "the Git server does not support `side-band`");
  const capabilities = [sideBand, ...["multi_ack", ...FETCH].filter((name) => offered.has(name))];
  const deepen = offered.has("shallow") ? depthLines(depth) : [];
  if (deepen.length > 0) capabilities.push("shallow");
  return Buffer.from(
    [
      ...want.map((id, index) => packetLine(["want", id, ...(index === 0 ? capabilities : [])].join(" "))),
      ...deepen,
      FLUSH,
      ...haveLines(have),
      packetLine("done"),
    ].join(""),
  );
}

function depthLines(depth: number | undefined): string[] {
  return depth === undefined ? [] : [packetLine(`deepen ${depth}`)];
}

function haveLines(have: string | null): string[] {
  return have === null ? [] : [packetLine(`have ${have}`)];
}

/** Throws `malformed`, and `unreachable` where the response ends within a packet. */
export async function* readPackets(body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): AsyncGenerator<Packet> {
  let rest = Buffer.alloc(0);
  for await (const chunk of body) {
    rest = rest.length === 0 ? Buffer.from(chunk) : Buffer.concat([rest, chunk]);
    while (rest.length >= 4) {
      const size = packetSize(rest);
      if (rest.length < size) break;
      if (size >= 4) yield rest.subarray(4, size);
      else if (size < 2) yield size === 0 ? "flush" : "delimiter";
      rest = rest.subarray(Math.max(size, 4));
    }
  }
  if (rest.length > 0) throw new AppError("unreachable", "the Git server's response is incomplete");
}

/** The size includes its own four digits. The sizes 0 to 2 are markers without content. */
function packetSize(bytes: Buffer): number {
  const digits = bytes.toString("latin1", 0, 4);
  const size = /^[0-9a-f]{4}$/i.test(digits) ? Number.parseInt(digits, 16) : 3;
  if (size !== 3) return size;
  throw new AppError("malformed", "the server's response is not Git's protocol");
}

export interface RefListing {
  /** The head commit of each branch, or null if the server only announces version 2. */
  heads: Map<string, string> | null;
  capabilities: ReadonlySet<string>;
}

/**
 * Reads the list of branches in either version. Throws `malformed`, `unreachable` (incomplete) or
 * `unsupported` (SHA-256).
 */
export async function readRefs(packets: AsyncIterable<Packet>): Promise<RefListing> {
  const heads = new Map<string, string>();
  const capabilities = new Set<string>();
  let isVersion2 = false;
  let isComplete = false;
  for await (const packet of packets) {
    isComplete = packet === "flush";
    if (typeof packet === "string") continue;
    const text = packetText(packet);
    if (text.startsWith("# service=")) continue;
    const offered = isVersion2 ? [text] : (text.split("\0")[1] ?? "").split(" ");
    for (const capability of offered) capabilities.add(capability);
    if (text === "version 2") isVersion2 = true;
    if (isVersion2) continue;
    const [, commit, ref = ""] = /^([0-9a-f]{40}|[0-9a-f]{64}) ([^ \0]+)/.exec(text) ?? [];
    if (commit === undefined) throw new AppError("malformed", "the Git server's list of branches is malformed");
    if (commit.length === 64) throw sha256Repository();
    const branch = BRANCH.exec(ref)?.[1];
    if (branch !== undefined) heads.set(branch, commit);
  }
  if (!isComplete) throw new AppError("unreachable", "the Git server's list of branches is incomplete");
  if (capabilities.has("object-format=sha256")) throw sha256Repository();
  return { heads: isVersion2 ? null : heads, capabilities };
}

function sha256Repository(): AppError {
  return new AppError("unsupported", "this Git repository uses SHA-256 object ids, which are not supported", {
    fix: "keep the fleet in a repository made with `git init --object-format=sha1`",
  });
}

/**
 * Yields the bytes of the pack. Throws `unreachable` if the pack is incomplete or the server
 * reports an error, and otherwise `not-found` or `malformed`.
 */
export async function* readPack(packets: AsyncIterable<Packet>): AsyncGenerator<Uint8Array> {
  let hasStarted = false;
  let isComplete = false;
  for await (const packet of packets) {
    isComplete = packet === "flush";
    if (typeof packet === "string" || packet.length === 0) continue;
    const [sideBand] = packet;
    if (sideBand === 1) {
      hasStarted = true;
      yield packet.subarray(1);
    } else if (sideBand === 3) {
      throw serverError(packetText(packet.subarray(1)));
    } else if (sideBand !== 2 && !/^(?:NAK|ACK |(?:un)?shallow |shallow-info$|packfile$)/.test(packetText(packet))) {
      throw new AppError("malformed", "the Git server sends something other than a pack");
    }
  }
  if (!hasStarted || !isComplete) throw new AppError("unreachable", "the Git server's response is incomplete");
}

function packetText(packet: Uint8Array): string {
  const text = Buffer.from(packet).toString().replace(/\n$/, "");
  if (text.startsWith("ERR ")) throw serverError(text.slice(4));
  return text;
}

function serverError(message: string): AppError {
  if (message.includes("filter 'tree' not supported")) return noPartialFetch();
  if (message.includes("not our ref")) {
    return new AppError("not-found", "the Git server no longer has that commit", { fix: "list the branches again" });
  }
  return new AppError("unreachable", `the Git server reports: ${message.replaceAll(/[^ -~]/g, "").slice(0, 200)}`);
}
