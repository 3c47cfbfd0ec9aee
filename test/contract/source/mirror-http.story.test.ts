/**
 * The parts of a mirror over HTTP that other sources do not have: polls, resumed files, hostile
 * servers.
 */
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import type { ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { BundleFile } from "../../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { formatError } from "../../../shared/errors.ts";
import { compressZstd } from "../../../shared/files/zstd.ts";
import { connectorOf } from "../../../shared/http/connect.ts";
import { type HttpMirrorOptions, httpMirrorSource } from "../../../shared/source/http-mirror.ts";
import { mirrorPath, packSignedDocument } from "../../../shared/source/mirror-layout.ts";
import type { Source, VersionRef } from "../../../shared/source/source.ts";
import { VERSION } from "../../../shared/version.ts";
import { startProxy } from "../../lab/git/proxy.ts";
import { commitToMirror } from "../../lab/mirror/folder.ts";
import { type StaticServer, startStaticServer } from "../../lab/mirror/server.ts";
import { freePort } from "../../support/free-port.ts";

/** Incompressible, so that an interruption is in the content. */
const BIG = randomBytes(200_000);
const CONTENT: Readonly<Record<string, Buffer>> = {
  "a.json": Buffer.from("alpha"),
  "b.json": BIG,
  "c.json": Buffer.alloc(0),
  "d.json": Buffer.from("delta"),
};
const FILES: BundleFile[] = Object.entries(CONTENT).map(([path, bytes]) => ({
  path,
  sha256: sha256Hex(bytes),
  size: bytes.length,
}));
const [A, B, C, D] = FILES as [BundleFile, BundleFile, BundleFile, BundleFile];
/** Unpacks to 300 MB. */
const BOMB = zstdCompressSync(Buffer.alloc(300_000_000));
const MANIFEST = canonicalJson({ files: FILES });

let folder: string;
let server: StaticServer;
let sources: Source[];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skerry-mirror-"));
  server = await startStaticServer(folder);
  sources = [];
  const files = Object.fromEntries(Object.entries(CONTENT).map(([path, bytes]) => [`files/${path}`, bytes]));
  commitToMirror(folder, "bundles/pos", { "bundle.json": MANIFEST, ...files }, "1.0.0");
  put(mirrorPath.allFiles("pos", "1.0.0"), compressZstd(Buffer.concat(Object.values(CONTENT))));
});
afterEach(async () => {
  await Promise.all(sources.map((source) => source.close()));
  await server.stop();
  await rm(folder, { recursive: true });
});

const open = (options: Partial<HttpMirrorOptions> = {}) => {
  const source = httpMirrorSource({ url: server.url, ...options });
  sources.push(source);
  return source;
};
const put = (path: string, bytes: string | Uint8Array) => {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), bytes);
};
const newest = async (source: Source): Promise<VersionRef> => {
  const [ref] = await source.versions((await source.heads()).get("bundles/pos") ?? "");
  return ref as VersionRef;
};
const fetched = async (source: Source, ref: VersionRef, wanted: readonly BundleFile[]) => {
  const files = new Map<string, Buffer>();
  for await (const { path, bytes } of source.blobs(ref, wanted)) {
    files.set(path, Buffer.concat([files.get(path) ?? Buffer.alloc(0), bytes]));
  }
  return files;
};
const expected = (...wanted: BundleFile[]) => new Map(wanted.map(({ path }) => [path, CONTENT[path]]));
/** Answers this path, and leaves others to the mirror. */
const instead = (path: string, answer: (response: ServerResponse) => void) => {
  server.faults.instead = (requested, response) => {
    if (requested === path) answer(response);
    return requested === path;
  };
};

describe("the poll", () => {
  test("is one conditional request where nothing has changed", async () => {
    const source = open();
    const first = await source.heads();
    expect(await source.heads()).toEqual(first);
    expect(server.requests).toEqual(["200 index.zst", "304 index.zst"]);
    commitToMirror(folder, "bundles/pos", { "bundle.json": "v2" }, "1.1.0");
    expect(await source.heads()).not.toEqual(first);
    expect(server.requests.at(-1)).toBe("200 index.zst");
  });

  test("does not remember a damaged index", async () => {
    const source = open();
    server.faults.garble = 20;
    await expect(source.heads()).rejects.toMatchObject({ code: "malformed" });
    server.faults.garble = null;
    expect((await source.heads()).size).toBe(1);
  });

  test("works without validators", async () => {
    server.faults.noValidators = true;
    const source = open();
    expect(await source.heads()).toEqual(await source.heads());
  });
});

describe("an object store that answers 403 for a missing file", () => {
  const refuse = (path: string, response: ServerResponse) => {
    if (existsSync(join(folder, path))) return false;
    response.writeHead(403, { "content-type": "application/xml" }).end("<Error><Code>AccessDenied</Code></Error>");
    return true;
  };

  test("has no such file, once the index was readable", async () => {
    server.faults.instead = refuse;
    const source = open();
    const ref = await newest(source);
    expect(await source.record("sites-0@1", "s-1")).toBeNull();
    expect(await source.fleetHead("trust@1")).toBeNull();
    rmSync(join(folder, mirrorPath.allFiles("pos", "1.0.0")));
    expect(await fetched(source, ref, FILES)).toEqual(expected(...FILES));
    rmSync(join(folder, mirrorPath.blob(A.sha256)));
    await expect(fetched(source, ref, [A])).rejects.toMatchObject({ code: "not-found" });
  });

  test("denies access, if the index was not readable either", async () => {
    const source = open();
    await source.heads();
    rmSync(join(folder, mirrorPath.index));
    server.faults.instead = refuse;
    const refused = { code: "unreachable", message: expect.stringContaining("access denied") };
    await expect(source.heads()).rejects.toMatchObject(refused);
    await expect(source.record("sites-0@1", "s-1")).rejects.toMatchObject(refused);
  });
});

test("every request names the program", async () => {
  const agents = new Set<string | undefined>();
  server.faults.instead = (_, response) => {
    agents.add(response.req.headers["user-agent"]);
    return false;
  };
  await newest(open());
  expect([...agents]).toEqual([`skerry-agent/${VERSION}`]);
});

describe("the files of a version", () => {
  test("come from one frame in one request, if most are wanted", async () => {
    const source = open();
    const ref = await newest(source);
    await source.manifest(ref);
    server.requests.length = 0;
    expect(await fetched(source, ref, FILES)).toEqual(expected(...FILES));
    expect(await fetched(source, ref, [A, B, C])).toEqual(expected(A, B, C));
    expect(server.requests).toEqual(["200 bundles/pos/1.0.0/all.zst", "200 bundles/pos/1.0.0/all.zst"]);
  });

  test("come one by one, if few are wanted, in another order, or without such a frame", async () => {
    const source = open();
    const ref = await newest(source);
    await source.manifest(ref);
    server.requests.length = 0;
    expect(await fetched(source, ref, [A, D])).toEqual(expected(A, D));
    expect(await fetched(source, ref, [D, B])).toEqual(expected(D, B));
    expect(server.requests.every((line) => line.startsWith("200 blobs/"))).toBe(true);
    rmSync(join(folder, mirrorPath.allFiles("pos", "1.0.0")));
    expect(await fetched(source, ref, FILES)).toEqual(expected(...FILES));
  });

  test("can be read without reading the manifest first", async () => {
    const ref = await newest(open());
    expect(await fetched(open(), ref, FILES)).toEqual(expected(...FILES));
  });

  test("are `malformed` where the frame ends too early", async () => {
    const source = open();
    put(mirrorPath.allFiles("pos", "1.0.0"), compressZstd(Buffer.concat(Object.values(CONTENT)).subarray(0, 5000)));
    await expect(fetched(source, await newest(source), FILES)).rejects.toMatchObject({ code: "malformed" });
  });

  test("can be read in part", async () => {
    const source = open();
    const ref = await newest(source);
    for await (const chunk of source.blobs(ref, FILES)) if (chunk.path === B.path) break;
    for await (const chunk of source.blobs(ref, [D, B, A])) if (chunk.path === B.path) break;
    expect(await fetched(source, ref, [D])).toEqual(expected(D));
  });
});

describe("an interrupted file", () => {
  /** Breaks the connection once, after so many bytes. */
  const cutOnce = (after: number) => {
    server.faults.reset = after;
    server.faults.instead = () => {
      if (server.requests.some((line) => line.includes("blobs/") || line.includes("all.zst"))) {
        server.faults.reset = null;
      }
      return false;
    };
  };

  test.each([
    ["one alone", [B], "206 blobs/"],
    ["the frame of all", FILES, "206 bundles/pos/1.0.0/all.zst bytes=70000-"],
  ])("is resumed at the right byte: %s", async (_, wanted, resumed) => {
    const source = open();
    const ref = await newest(source);
    await source.manifest(ref);
    cutOnce(70_000);
    expect(await fetched(source, ref, wanted)).toEqual(expected(...wanted));
    expect(server.requests.at(-1)).toContain(resumed);
    expect(server.requests.at(-1)).toContain("bytes=70000-");
  });

  test("is resumed where the server always sends the whole file", async () => {
    const source = open();
    const ref = await newest(source);
    server.faults.noRanges = true;
    cutOnce(70_000);
    expect(await fetched(source, ref, [B])).toEqual(expected(B));
  });

  test("is not resumed without a validator, or after the file has changed", async () => {
    const source = open();
    const ref = await newest(source);
    server.faults.reset = 70_000;
    const changed = (_path: string) => {
      if (server.requests.some((line) => line.includes("blobs/")))
        put(mirrorPath.blob(B.sha256), compressZstd(randomBytes(200_000)));
      return false;
    };
    server.faults.instead = changed;
    await expect(fetched(source, ref, [B])).rejects.toMatchObject({ code: "unreachable" });
    put(mirrorPath.blob(B.sha256), compressZstd(BIG));
    Object.assign(server.faults, { instead: null, noValidators: true });
    await expect(fetched(source, ref, [B])).rejects.toMatchObject({ code: "unreachable" });
  });

  test("fails after too many connections with almost no data", async () => {
    const source = open();
    const ref = await newest(source);
    server.requests.length = 0;
    server.faults.reset = 500;
    await expect(fetched(source, ref, [B])).rejects.toMatchObject({ code: "unreachable" });
    expect(server.requests).toHaveLength(4);
  });
});

describe("a hostile server", () => {
  const zeros = (response: ServerResponse) => {
    response.writeHead(200, { "content-length": String(2 ** 40), etag: '"z"' });
    const more = () => {
      while (!response.destroyed && response.write(Buffer.alloc(65_536)));
    };
    response.on("drain", more);
    more();
  };

  test.each([mirrorPath.index, mirrorPath.versions("pos"), mirrorPath.manifest("pos", "1.0.0")])(
    "endless: %s",
    async (path) => {
      const source = open();
      const ref = await newest(source);
      instead(path, zeros);
      const reading = path === mirrorPath.manifest("pos", "1.0.0") ? source.manifest(ref) : newest(open());
      await expect(reading).rejects.toMatchObject({ code: "too-large" });
    },
  );

  test("sends frames that unpack to too much, or to nothing without an end", async () => {
    const source = open();
    const ref = await newest(source);
    const before = process.memoryUsage.rss();
    put(mirrorPath.blob(A.sha256), BOMB);
    expect((await fetched(source, ref, [A])).get("a.json")?.length).toBeLessThan(1_000_000);
    put(mirrorPath.manifest("pos", "1.0.0"), BOMB);
    await expect(source.manifest(ref)).rejects.toMatchObject({ code: "too-large" });
    // Empty skippable frames (RFC 8878, 3.1.2).
    const skippable = Buffer.from("502a4d1800000000", "hex");
    put(mirrorPath.blob(A.sha256), Buffer.concat(Array.from({ length: 100_000 }, () => skippable)));
    await expect(fetched(source, ref, [A])).rejects.toMatchObject({ code: "too-large" });
    expect(process.memoryUsage.rss() - before).toBeLessThan(400_000_000);
  });

  test("sends too slowly, or nothing", async () => {
    const ref = await newest(open());
    instead(mirrorPath.blob(B.sha256), (response) => {
      response.writeHead(200, { "content-length": "200000", etag: '"t"' });
      const bytes = compressZstd(BIG);
      let at = 0;
      const timer = setInterval(() => response.write(bytes.subarray(at, ++at)), 5);
      response.on("close", () => clearInterval(timer));
    });
    const minimumRate = { bytes: 1000, withinMs: 100 };
    await expect(fetched(open({ minimumRate }), ref, [B])).rejects.toThrow("less than 1000 bytes in 0.1 s");
    instead(mirrorPath.index, () => {});
    await expect(open({ idleTimeoutMs: 50 }).heads()).rejects.toThrow("sends nothing for 0.05 s");
  });

  test("sends another file than the index names", async () => {
    const source = open();
    const ref = await newest(source);
    put(
      mirrorPath.manifest("pos", "1.0.0"),
      packSignedDocument({ body: Buffer.from("another"), signatures: new Map() }),
    );
    await expect(source.manifest(ref)).rejects.toMatchObject({ code: "digest" });
  });

  test.each([
    ["a path for a name", { bundles: { "../../etc": ["1.0.0", "a".repeat(32), 0] }, sites: {} }],
    ["a path for a version", { bundles: { pos: ["../x", "a".repeat(32), 0] }, sites: {} }],
    ["a key that nobody knows", { bundles: {}, sites: {}, more: 1 }],
    ["no JSON", "{"],
  ])("an index with %s is `malformed`, and no other address is requested", async (_, index) => {
    put(mirrorPath.index, compressZstd(Buffer.from(typeof index === "string" ? index : canonicalJson(index))));
    await expect(open().heads()).rejects.toMatchObject({ code: "malformed" });
    expect(server.requests).toEqual(["200 index.zst"]);
  });

  test("invalid names never become paths", async () => {
    const source = open();
    for (const call of [
      () => source.record("sites-3@x", "../index"),
      () => source.versions("bundles/../../index@1@a"),
      () => source.manifest({ branch: "bundles/pos", id: "x", version: "../../../etc" }),
      () => source.delta("deltas/pos@../..@a", "a".repeat(64)),
      () => source.delta("deltas/pos@1.0.0@a", "../../../etc"),
    ]) {
      await expect(call()).rejects.toMatchObject({ code: "malformed" });
    }
    expect(server.requests).toEqual([]);
  });

  test("redirects, denied access and other statuses", async () => {
    const answer = (status: number, headers = {}) =>
      instead(mirrorPath.index, (response) => response.writeHead(status, { "content-length": "0", ...headers }).end());
    const unused = await freePort();
    answer(302, { location: `http://127.0.0.1:${unused}/` });
    await expect(open().heads()).rejects.toThrow("redirects are not followed");
    answer(403);
    await expect(open().heads()).rejects.toThrow("access denied");
    answer(503);
    await expect(open().heads()).rejects.toMatchObject({ code: "unreachable" });
    answer(404);
    await expect(open().heads()).rejects.toMatchObject({ code: "not-found", where: `${server.url}/index.zst` });
    answer(304);
    await expect(open().heads()).rejects.toMatchObject({ code: "unreachable" });
  });
});

test("uses the proxy of the environment", async () => {
  const proxy = await startProxy();
  try {
    const heads = await open({ connector: connectorOf({ http_proxy: proxy.url }) }).heads();
    expect(heads).toEqual(await open().heads());
    expect(proxy.asked.map(({ what }) => what)).toEqual([`GET ${server.url}/index.zst`]);
  } finally {
    await proxy.stop();
  }
});

test("credentials are sent, and never shown", async () => {
  const source = open({ url: server.url.replace("//", "//ada:s%40cret@") });
  expect(source.address).toBe(server.url);
  let sent: string | undefined;
  server.faults.instead = (_, response) => {
    sent = response.req.headers.authorization;
    response.writeHead(500, { "content-length": "0" }).end();
    return true;
  };
  expect(formatError(await source.heads().catch((error: unknown) => error))).not.toMatch(/cret/);
  expect(sent).toBe(`Basic ${Buffer.from("ada:s@cret").toString("base64")}`);
});
