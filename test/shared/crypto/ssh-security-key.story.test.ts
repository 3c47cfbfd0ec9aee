import { afterAll, describe, expect, it } from "vitest";
import { signSsh } from "../../../cli/sign/sign-ssh.ts";
import { armor } from "../../../shared/crypto/armor.ts";
import { parsePrivateKey } from "../../../shared/crypto/ssh-private-key.ts";
import {
  formatPublicKey,
  isSecurityKey,
  parsePublicKey,
  publicKeyFromWire,
} from "../../../shared/crypto/ssh-public-key.ts";
import { sshString, sshUint32 } from "../../../shared/crypto/ssh-wire.ts";
import { verifySsh } from "../../../shared/crypto/sshsig.ts";
import { Authenticator, TOKEN_TYPES } from "./authenticator.ts";
import { Keygen, refusal } from "./ssh-keygen.ts";

const keygen = new Keygen();
afterAll(() => keygen.remove());
const NAMESPACE = "skerry-bundle@v1";
const MESSAGE = Buffer.from('{"fleet":"shops"}\n');
const check = (armored: string) => refusal(() => verifySsh(MESSAGE, armored, NAMESPACE));

describe.each(TOKEN_TYPES.map((type) => ({ type })))("a key of a security token: $type", ({ type }) => {
  const token = new Authenticator(type);
  const stock =
    (armored: string, of = token) =>
    () =>
      keygen.verify(`${of.publicLine}\n`, NAMESPACE, MESSAGE, armored);

  it("is read and written byte for byte, and accepted by ssh-keygen", () => {
    const key = parsePublicKey(`${token.publicLine} ada@desk\n`);
    expect(formatPublicKey(key, "ada@desk")).toBe(`${token.publicLine} ada@desk`);
    expect(isSecurityKey(key) && key.application).toBe("ssh:");
    expect(keygen.run(["-l", "-f", keygen.write(`${token.publicLine} ada@desk\n`)])).toMatch(/-SK\)/);
  });

  it("has the same identity as the key without a token", () => {
    expect(parsePublicKey(token.publicLine).spki).toBe(token.plain.spki);
    expect(parsePublicKey(token.publicLine)).not.toEqual(token.plain);
  });

  it("makes signatures that ssh-keygen and we accept", () => {
    const armored = token.sign(MESSAGE, NAMESPACE);
    expect(stock(armored)()).toContain("Good");
    expect(verifySsh(MESSAGE, armored, NAMESPACE)).toEqual(parsePublicKey(token.publicLine));
    expect(check(token.sign(MESSAGE, NAMESPACE, { flags: 0x05, counter: 0xffffffff }))).toBe("accepted");
  });

  it("only counts if somebody touched the token, which ssh-keygen does not require", () => {
    for (const flags of [0x00, 0x04, 0xfe]) {
      const untouched = token.sign(MESSAGE, NAMESPACE, { flags });
      expect(stock(untouched)()).toContain("Good");
      expect(check(untouched)).toBe("signature");
    }
  });

  it("signs its flags and counter, so a touch cannot be faked", () => {
    const bytes = Buffer.from(body(token.sign(MESSAGE, NAMESPACE, { flags: 0 })), "base64");
    bytes.writeUInt8(1, bytes.length - 5);
    expect(check(armor("SSH SIGNATURE", bytes))).toBe("signature");
    const counted = Buffer.from(body(token.sign(MESSAGE, NAMESPACE)), "base64");
    counted.writeUInt8(9, counted.length - 1);
    expect(check(armor("SSH SIGNATURE", counted))).toBe("signature");
  });

  it("signs for one message, one namespace and one application", () => {
    const armored = token.sign(MESSAGE, NAMESPACE);
    expect(refusal(() => verifySsh(Buffer.from("{}\n"), armored, NAMESPACE))).toBe("signature");
    expect(refusal(() => verifySsh(MESSAGE, armored, "skerry-root@v1"))).toBe("signature");
    const elsewhere = token.sign(MESSAGE, NAMESPACE, { application: "ssh:other" });
    expect(check(elsewhere)).toBe("signature");
    expect(stock(elsewhere)).toThrow();
  });

  it("must be for SSH; ssh-keygen also accepts the key of a web site", () => {
    for (const application of ["https://example.com", "example.com", "SSH:", ""]) {
      const other = new Authenticator(type, application);
      expect(stock(other.sign(MESSAGE, NAMESPACE), other)()).toContain("Good");
      expect(check(other.sign(MESSAGE, NAMESPACE))).toBe("key");
      expect(refusal(() => parsePublicKey(other.publicLine))).toBe("key");
    }
    const named = new Authenticator(type, "ssh:release");
    expect(check(named.sign(MESSAGE, NAMESPACE))).toBe("accepted");
  });

  it("is refused for a signature through a browser", () => {
    const webauthn = token.sign(MESSAGE, NAMESPACE, { algorithm: "webauthn-sk-ecdsa-sha2-nistp256@openssh.com" });
    expect(check(webauthn)).toBe("unsupported");
    const asKey = token.publicLine.replace(type, "webauthn-sk-ecdsa-sha2-nistp256@openssh.com");
    expect(refusal(() => parsePublicKey(asKey))).toBe("key");
  });

  it("accepts its own algorithm only, and nothing after the counter", () => {
    expect(check(token.sign(MESSAGE, NAMESPACE, { algorithm: token.plain.type }))).toBe("malformed");
    expect(check(token.sign(MESSAGE, NAMESPACE, { after: "x" }))).toBe("malformed");
  });

  it("is refused if the signature is incomplete, or has one byte more", () => {
    for (let length = 0; length < token.wire.length; length++) {
      expect(["malformed", "key"]).toContain(refusal(() => publicKeyFromWire(token.wire.subarray(0, length))));
    }
    expect(refusal(() => publicKeyFromWire(Buffer.concat([token.wire, Buffer.of(0)])))).toBe("malformed");
    const signature = Buffer.from(body(token.sign(MESSAGE, NAMESPACE)), "base64");
    for (let length = 0; length < signature.length; length++) {
      expect(check(armor("SSH SIGNATURE", signature.subarray(0, length)))).toBe("malformed");
    }
  });

  it("does not read the private key file of a token", () => {
    expect(refusal(() => parsePrivateKey(keyFile(token)))).toBe("key");
    expect(keygen.run(["-y", "-f", keygen.write(keyFile(token))])).toContain(token.publicLine);
  });
});

it("distinguishes a key in a token from the same key without one", () => {
  const token = new Authenticator("sk-ecdsa-sha2-nistp256@openssh.com");
  const { plain } = token;
  if (isSecurityKey(plain)) throw new Error("not plain");
  const outside = signSsh(MESSAGE, NAMESPACE, { public: plain, keyObject: token.secret });
  expect(verifySsh(MESSAGE, outside, NAMESPACE).type).toBe("ecdsa-sha2-nistp256");
});

function body(armored: string): string {
  return armored.split("\n").slice(1, -2).join("");
}

/** As ssh-keygen writes it: a handle with which the token finds the secret. */
function keyFile(token: Authenticator): string {
  const fields = Buffer.from(token.wire).subarray(sshString(token.type).length);
  const handle = [Buffer.of(1), sshString("handle"), sshString(""), sshString("ada@desk")];
  const secret = Buffer.concat([sshUint32(0), sshUint32(0), sshString(token.type), fields, ...handle]);
  const padded = Buffer.concat([secret, Buffer.of(1, 2, 3, 4, 5, 6, 7).subarray(0, -secret.length & 7)]);
  const head = [...["none", "none", ""].map(sshString), sshUint32(1), sshString(token.wire), sshString(padded)];
  return armor("OPENSSH PRIVATE KEY", Buffer.concat([Buffer.from("openssh-key-v1\0"), ...head]));
}
