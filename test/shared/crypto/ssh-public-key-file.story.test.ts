import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { ed25519FromSeed } from "../../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey } from "../../../shared/crypto/ssh-public-key.ts";
import { parsePublicKeyFile } from "../../../shared/crypto/ssh-public-key-file.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { thrownBy } from "../../support/thrown.ts";

const LINE = formatPublicKey(ed25519FromSeed(Buffer.alloc(32, 7)).public);

it.each([
  ["a comment behind it", `${LINE} pos@till\n`],
  ["an empty line after it", `${LINE} pos\n\n`],
  ["a comment before it", `# till team\n${LINE}\n`],
  ["spaces around it", `  ${LINE.replace(" ", "\t")}  `],
])("reads a key with %s", (_title, text) => {
  expect(formatPublicKey(parsePublicKeyFile(text))).toBe(LINE);
});

it("reads the form of RFC 4716, which PuTTYgen and `ssh-keygen -e` write", () => {
  const file = temporaryFile("pos.pub");
  writeFileSync(file, `${LINE} a comment\n`);
  const exported = execFileSync("ssh-keygen", ["-e", "-f", file]).toString();
  expect(exported).toContain("Comment: ");
  expect(formatPublicKey(parsePublicKeyFile(exported))).toBe(LINE);
  const folded = exported.replace(/Comment: .*/, 'Comment: "one \\\ntwo"');
  expect(formatPublicKey(parsePublicKeyFile(folded))).toBe(LINE);
});

it.each([
  ["a private key", "-----BEGIN OPENSSH PRIVATE KEY-----\n", "key", "this is a private key"],
  ["PuTTY's private key", "PuTTY-User-Key-File-3: ssh-ed25519\n", "key", "this is a private key"],
  ["two keys", `${LINE}\n${LINE}\n`, "malformed", "the file must have one public key, not 2 lines"],
  ["nothing", "\n", "malformed", "a public key must be a line `type base64 [comment]`"],
])("refuses %s", (_title, text, code, message) => {
  expect(thrownBy(() => parsePublicKeyFile(text))).toMatchObject({ code, message });
});
