import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as after } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { signFiles } from "../../../cli/sign/sign-file.ts";
import { formatPublicKey } from "../../../shared/crypto/ssh-public-key.ts";
import { verifySsh } from "../../../shared/crypto/sshsig.ts";
import { noJournal } from "../../../shared/ports.ts";
import { Authenticator } from "../../shared/crypto/authenticator.ts";
import { ACCEPTED_KINDS } from "../../shared/crypto/ssh-keygen.ts";
import { skipUnless } from "../../support/skip-unless.ts";
import { fleetFixture } from "../fleet-fixture.ts";

const NAMESPACE = "skerry-bundle@v1";
const others = { eve: new Authenticator("sk-ssh-ed25519@openssh.com").publicLine };
const hasAgent = spawnSync("which", ["ssh-agent"]).status === 0;

let folder: string;
let document: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "skerry-sign-"));
  document = join(folder, "bundle.json");
  await writeFile(document, '{"fleet":"shops"}\n');
});
afterAll(() => rm(folder, { recursive: true }));

describe("a key in ssh-agent", skipUnless(hasAgent, "ssh-agent is not installed"), () => {
  let agent: ChildProcess;
  beforeAll(async () => {
    const socket = join(folder, "agent");
    agent = spawn("ssh-agent", ["-D", "-a", socket], { stdio: "ignore" });
    for (let tries = 0; !existsSync(socket) && tries < 500; tries += 1) await after(10);
    vi.stubEnv("SSH_AUTH_SOCK", socket);
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    agent.kill();
  });

  it.each(ACCEPTED_KINDS)(
    "signs with %s of %d bits, and names the signature after the key in the root",
    async (type, bits) => {
      const secret = join(folder, `${type}-${bits}`);
      execFileSync("ssh-keygen", ["-q", "-t", type, "-b", String(bits), "-N", "", "-f", secret]);
      execFileSync("ssh-add", ["-q", secret], { stdio: "ignore" });
      await rm(secret);
      const line = await readFile(`${secret}.pub`, "utf8");
      const keys = { ...others, ada: line };
      const request = { files: [document], namespace: NAMESPACE, keyFile: `${secret}.pub`, keys };
      const [path = ""] = await signFiles(request, noJournal);
      expect(path).toBe(`${document}.ada.sig`);
      const signer = verifySsh(await readFile(document), await readFile(path, "utf8"), NAMESPACE);
      expect(line).toContain(formatPublicKey(signer));
    },
  );

  it("is used by `skerry root sign --key FILE.pub`", async () => {
    const fleet = await fleetFixture();
    try {
      execFileSync("ssh-add", ["-q", join(fleet.base, "bob")], { stdio: "ignore" });
      await fleet.skerry("root", "rotate", "--from", "../root.yaml");
      await fleet.skerry("root", "sign", "--key", "../ada");
      await rm(join(fleet.base, "bob"));
      const { code, out } = await fleet.skerry("root", "sign", "--key", "../bob.pub");
      expect([code, out]).toEqual([0, [join(fleet.folder, "root/2.json.bob.sig")]]);
      expect((await fleet.skerry("root", "verify")).out).toEqual(["root 2 of fleet demo is valid"]);
    } finally {
      await fleet.remove();
    }
  });
});

it("if the root has a key both as a token and as a file, the signature has the name of the one that signed", async () => {
  const token = new Authenticator("sk-ecdsa-sha2-nistp256@openssh.com");
  const keyFile = join(folder, "vault");
  await writeFile(keyFile, token.secret.export({ format: "pem", type: "pkcs8" }));
  const keys = { desk: token.publicLine, vault: formatPublicKey(token.plain) };
  expect(await signFiles({ files: [document], namespace: NAMESPACE, keyFile, keys }, noJournal)).toEqual([
    `${document}.vault.sig`,
  ]);
});

it("quotes ssh-keygen if a token is not plugged in", async () => {
  const token = new Authenticator("sk-ssh-ed25519@openssh.com");
  const keyFile = join(folder, "token.pub");
  await writeFile(keyFile, `${token.publicLine} ada\n`);
  const request = { files: [document], namespace: NAMESPACE, keyFile, keys: { ada: token.publicLine } };
  await expect(signFiles(request, noJournal)).rejects.toThrow(/^ssh-keygen failed to sign: /);
});

it("signs many documents with one start of ssh-keygen, so that a passphrase is asked for once", async () => {
  const keyFile = join(folder, "protected");
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "secret words", "-f", keyFile]);
  const prompts = join(folder, "prompts");
  const askpass = join(folder, "askpass");
  await writeFile(askpass, `#!/bin/sh\necho asked >> ${prompts}\necho secret words\n`, { mode: 0o700 });
  vi.stubEnv("SSH_ASKPASS", askpass);
  vi.stubEnv("SSH_ASKPASS_REQUIRE", "force");
  const other = join(folder, "other.json");
  await writeFile(other, "{}\n");
  const keys = { ada: await readFile(`${keyFile}.pub`, "utf8") };
  const paths = await signFiles({ files: [document, other], namespace: NAMESPACE, keyFile, keys }, noJournal);
  vi.unstubAllEnvs();
  expect(paths).toEqual([`${document}.ada.sig`, `${other}.ada.sig`]);
  expect(await readFile(prompts, "utf8")).toBe("asked\n");
});
