import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";

const ROOT = join(import.meta.dirname, "..");

describe("the built programs", () => {
  /** The sources of all files that a program can load. Programs share such files. */
  function sourcesOf(program: string): string[] {
    const read = (file: string) => readFileSync(join(ROOT, "dist", file), "utf8");
    const files = new Set([program]);
    for (const file of files)
      for (const [, next = ""] of read(file).matchAll(/"\.\/([\w.-]+-[A-Z\d]{8}\.js)"/g)) files.add(next);
    return [...files].flatMap((file): string[] => JSON.parse(read(`${file}.map`)).sources);
  }

  it("have the code that signs content only in skerry", () => {
    const hub = sourcesOf("skerry-hub.js");
    expect(sourcesOf("skerry.js")).toContain("../cli/sign/sign-ssh.ts");
    expect(hub).toContain("../shared/crypto/sshsig.ts");
    expect(hub.filter((source) => source.startsWith("../cli/"))).toEqual([]);
  });
});
