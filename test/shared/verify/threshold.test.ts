import { describe, expect, it } from "vitest";
import { signSsh } from "../../../cli/sign/sign-ssh.ts";
import { BUNDLE_NAMESPACE } from "../../../shared/contract/documents/bundle-manifest.ts";
import {
  isSecurityKey,
  type PrivateKey,
  type PublicKey,
  parsePublicKey,
} from "../../../shared/crypto/ssh-public-key.ts";
import { formatError } from "../../../shared/errors.ts";
import { verifyManifest } from "../../../shared/verify/bundle.ts";
import { verifyNextRoot } from "../../../shared/verify/root.ts";
import { requireThreshold } from "../../../shared/verify/threshold.ts";
import { keys, line, rootDocument, signedBundle, signedRoot, trustedRoot } from "../../support/fleet.ts";
import { thrownBy } from "../../support/thrown.ts";
import { Authenticator } from "../crypto/authenticator.ts";
import { envelope, statement } from "../crypto/envelope.ts";
import { refusal } from "../crypto/ssh-keygen.ts";

const BODY = Buffer.from('{"fleet":"shops"}\n');
const token = new Authenticator("sk-ecdsa-sha2-nistp256@openssh.com");
const inToken = parsePublicKey(token.publicLine);
const outside: PrivateKey = { public: plain(token.plain), keyObject: token.secret };

const armored = {
  token: token.sign(BODY, BUNDLE_NAMESPACE),
  untouched: token.sign(BODY, BUNDLE_NAMESPACE, { flags: 0 }),
  outside: signSsh(BODY, BUNDLE_NAMESPACE, outside),
  envelope: envelope(statement(BODY), [outside]),
  pos: signSsh(BODY, BUNDLE_NAMESPACE, keys.pos),
  posEnvelope: envelope(statement(BODY), [keys.pos]),
  both: envelope(statement(BODY), [outside, keys.pos]),
  scan: envelope(statement(BODY, { predicateType: "https://cosign.sigstore.dev/attestation/vuln/v1" }), [keys.pos]),
  stranger: envelope(statement(BODY), [keys.stranger]),
};

function judge(named: readonly PublicKey[], threshold: number, ...signatures: (keyof typeof armored)[]) {
  const document = { body: BODY, signatures: new Map(signatures.map((name) => [name, armored[name]])) };
  const signers = { title: "role site", keys: named, names: ["ada"], threshold };
  return refusal(() => requireThreshold(document, BUNDLE_NAMESPACE, signers, "bundle.json"));
}

describe("one key in several forms", () => {
  const forms = [inToken, token.plain, keys.pos.public];

  it("counts once, however often it signs", () => {
    expect(judge(forms, 1, "token")).toBe("accepted");
    expect(judge(forms, 2, "token", "outside", "envelope")).toBe("threshold");
    expect(judge(forms, 2, "token", "pos")).toBe("accepted");
    expect(judge(forms, 2, "pos", "posEnvelope")).toBe("threshold");
    expect(judge(forms, 2, "envelope", "pos")).toBe("accepted");
    expect(judge(forms, 2, "both")).toBe("accepted");
    expect(judge(forms, 3, "both", "token", "outside", "pos")).toBe("threshold");
  });

  it("only counts in its named form, so a token must be touched", () => {
    expect(judge([inToken], 1, "token")).toBe("accepted");
    expect(judge([inToken], 1, "outside")).toBe("threshold");
    expect(judge([inToken], 1, "envelope")).toBe("threshold");
    expect(judge([inToken], 1, "untouched")).toBe("signature");
    expect(judge([token.plain], 1, "token")).toBe("threshold");
    expect(judge([token.plain], 1, "outside")).toBe("accepted");
  });

  it("cannot meet a threshold in a root alone", () => {
    const named = { ...rootDocument().keys, desk: token.publicLine, vault: line(outside) };
    const roles = { ...rootDocument().roles, site: { keys: ["desk", "vault"], threshold: 2 } };
    expect(refusal(() => trustedRoot({ keys: named, roles }))).toBe("threshold");
    expect(
      refusal(() => trustedRoot({ keys: named, roles: { ...roles, site: { keys: ["desk"], threshold: 1 } } })),
    ).toBe("accepted");
  });
});

describe("an envelope", () => {
  it("by an unknown key is ignored", () => {
    expect(judge([keys.pos.public], 1, "stranger")).toBe("threshold");
    expect(judge([keys.pos.public], 1, "stranger", "pos")).toBe("accepted");
  });

  it("with a scan result by a trusted key authorises nothing", () => {
    expect(judge([keys.pos.public], 1, "scan")).toBe("signature");
    expect(judge([keys.pos.public], 1, "scan", "pos")).toBe("accepted");
    const document = { body: BODY, signatures: new Map([["pos", armored.scan]]) };
    const signers = { title: "bundles pos*", keys: [keys.pos.public], names: ["pos"], threshold: 1 };
    const words = formatError(thrownBy(() => requireThreshold(document, BUNDLE_NAMESPACE, signers, "bundle.json")));
    expect(words).toMatch(
      /^signature: signature of pos: the statement has the type .*vuln\/v1, which does not authorise documents \(bundle\.json\); /,
    );
  });

  it("authorises a manifest or a root only if it names that kind", () => {
    const { body } = signedBundle().document;
    const of = (kind: string, signer: PrivateKey, bytes: Uint8Array) => ({
      body: bytes,
      signatures: new Map([["kms", envelope(statement(bytes, { predicate: { kind } }), [signer])]]),
    });
    expect(verifyManifest(of("skerry-bundle@v1", keys.pos, body), "pos", trustedRoot()).manifest.name).toBe("pos");
    expect(refusal(() => verifyManifest(of("skerry-site@v1", keys.pos, body), "pos", trustedRoot()))).toBe("signature");
    const second = signedRoot({ number: 2 }).body;
    expect(verifyNextRoot(trustedRoot(), of("skerry-root@v1", keys.root, second)).document.number).toBe(2);
    expect(refusal(() => verifyNextRoot(trustedRoot(), of("skerry-bundle@v1", keys.root, second)))).toBe("signature");
  });
});

it("refuses more than 32 signatures", () => {
  const signatures = new Map(Array.from({ length: 33 }, (_, n) => [`k${n}`, armored.pos]));
  const signers = { title: "role site", keys: [keys.pos.public], names: ["pos"], threshold: 1 };
  const open = () => requireThreshold({ body: BODY, signatures }, BUNDLE_NAMESPACE, signers, "bundle.json");
  expect(refusal(open)).toBe("too-large");
});

function plain(key: PublicKey): PrivateKey["public"] {
  if (isSecurityKey(key)) throw new Error("not plain");
  return key;
}
