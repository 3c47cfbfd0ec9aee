import { expect, test } from "vitest";
import { fetchRequest, fetchRequestV1, readPack, readPackets, readRefs } from "../../../shared/source/git-protocol.ts";

const line = (content: string) => `${(content.length + 4).toString(16).padStart(4, "0")}${content}`;
const packets = (...texts: string[]) => readPackets([Buffer.from(texts.join(""), "latin1")]);
const [one, two] = ["1".repeat(40), "2".repeat(40)];
const packOf = async (...texts: string[]) => {
  const chunks = [];
  for await (const chunk of readPack(packets(...texts))) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
};

test("packets are complete, however the bytes arrive", async () => {
  const bytes = Buffer.from(`${line("one\n")}0001${line("two")}0000`);
  const received = [];
  const single = Array.from(bytes, (byte) => Uint8Array.of(byte));
  for await (const packet of readPackets(single))
    received.push(typeof packet === "string" ? packet : Buffer.from(packet).toString());
  expect(received).toEqual(["one\n", "delimiter", "two", "flush"]);
});

test.each([["00"], ["0009abc"], [`${line("one")}00`]])("an answer that ends within a packet: %s", async (text) => {
  await expect(packOf(text)).rejects.toMatchObject({ code: expect.stringMatching(/unreachable|malformed/) });
  await expect(readRefs(packets(`${line(`${one} refs/heads/main\n`)}${text}`))).rejects.toThrow();
});

test("the branches of a fleet, in both versions of the protocol", async () => {
  const fleet = new Map([
    ["trust", one],
    ["bundles/pos", two],
  ]);
  const others = [
    `${one} refs/heads/feature/x\n`,
    `${one} refs/tags/v1\n`,
    `${two} refs/tags/v1^{}\n`,
    `${one} refs/heads/bundles/../x\n`,
  ];
  const refs = [...others, `${one} refs/heads/trust\n`, `${two} refs/heads/bundles/pos\n`];
  expect((await readRefs(packets(...refs.map(line), "0000"))).heads).toEqual(fleet);
  const older = [
    line("# service=git-upload-pack\n"),
    "0000",
    line(`${one} HEAD\0side-band-64k symref=HEAD:refs/heads/main\n`),
  ];
  const listing = await readRefs(packets(...older, ...refs.map(line), "0000"));
  expect(listing.heads).toEqual(fleet);
  expect([...listing.capabilities]).toEqual(expect.arrayContaining(["side-band-64k", "symref=HEAD:refs/heads/main"]));
  const empty = [...older.slice(0, 2), line(`${"0".repeat(40)} capabilities^{}\0side-band-64k\n`), "0000"];
  expect((await readRefs(packets(...empty))).heads?.size).toBe(0);
  const spoken = await readRefs(packets(line("version 2\n"), line("ls-refs\n"), "0000"));
  expect([spoken.heads, [...spoken.capabilities]]).toEqual([null, expect.arrayContaining(["ls-refs"])]);
});

test("a list that ends between two branches is incomplete", async () => {
  await expect(readRefs(packets(line(`${one} refs/heads/trust\n`)))).rejects.toMatchObject({ code: "unreachable" });
  await expect(readRefs(packets())).rejects.toMatchObject({ code: "unreachable" });
});

test("a pack is complete or an error", async () => {
  const begin = [line("shallow-info\n"), line(`shallow ${one}`), "0001", line("packfile\n"), line("\u0002Counting\n")];
  expect(await packOf(...begin, line("\u0001PA"), line("\u0001CK"), "0000")).toBe("PACK");
  expect(await packOf(line(`ACK ${one}\n`), line("NAK\n"), line("\u0001PACK"), "0000")).toBe("PACK");
  await expect(packOf(...begin, line("\u0001PA"))).rejects.toMatchObject({ code: "unreachable" });
  await expect(packOf(...begin, "0000")).rejects.toMatchObject({ code: "unreachable" });
  await expect(packOf(...begin, line("\u0003out of memory"))).rejects.toThrow("the Git server reports: out of memory");
  await expect(packOf(line("hello\n"), "0000")).rejects.toMatchObject({ code: "malformed" });
  await expect(packOf(line(`ERR upload-pack: not our ref ${one}`))).rejects.toMatchObject({ code: "not-found" });
});

test("requests are short", () => {
  expect(Buffer.from(fetchRequest({ want: [one], have: two })).toString()).toContain(
    `0032want ${one}\n0032have ${two}\n0009done\n0000`,
  );
  const old = fetchRequestV1(new Set(["side-band-64k", "ofs-delta"]), { want: [one], have: two });
  expect(Buffer.from(old).toString()).toBe(
    `${line(`want ${one} side-band-64k ofs-delta\n`)}00000032have ${two}\n0009done\n`,
  );
  for (const request of [fetchRequest({ want: [one], have: two }), old]) expect(request.length).toBeLessThan(250);
});

/** As each host lists them without a login. */
test.each([
  [
    "Azure DevOps",
    "multi_ack thin-pack side-band side-band-64k no-progress multi_ack_detailed no-done shallow allow-tip-sha1-in-want",
    "side-band-64k multi_ack thin-pack no-progress",
  ],
  ["an old server", "multi_ack side-band", "side-band multi_ack"],
])("%s only gets the capabilities that it offers", (_host, offered, requested) => {
  const request = Buffer.from(fetchRequestV1(new Set(offered.split(" ")), { want: [one], have: null })).toString();
  expect(request.slice(4).split("\n")[0]).toBe(`want ${one} ${requested}`);
});

test("a SHA-256 repository is refused with a reason", async () => {
  const long = "a".repeat(64);
  const listings = [
    [line("version 2\n"), line("object-format=sha256\n"), "0000"],
    [line(`${long} refs/heads/main\0side-band-64k object-format=sha256\n`), "0000"],
    [line(`${"0".repeat(64)} capabilities^{}\0object-format=sha256\n`), "0000"],
  ];
  for (const texts of listings) {
    await expect(readRefs(packets(...texts))).rejects.toMatchObject({
      code: "unsupported",
      message: expect.stringContaining("SHA-256"),
    });
  }
});
