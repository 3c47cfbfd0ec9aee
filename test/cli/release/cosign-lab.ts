/** The real cosign and a real registry on 127.0.0.1, with an authority of their own. */

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { findTool } from "../../../cli/build/content/run-tool.ts";
import { OCI_MANIFEST } from "../../../shared/images/oci.ts";
import { prebuiltFolder } from "../../k8s/prebuilt.ts";
import type { Undo } from "../../lab/demo/undo.ts";
import { freePort } from "../../support/free-port.ts";
import { digestOf } from "../../support/oci-image.ts";
import { waitFor } from "../../support/wait.ts";

export const IDENTITY = "https://ci.example.com/shops/till@refs/tags/v1";
export const ISSUER = "https://issuer.example.com";
/** The extension in which Fulcio names the issuer. */
const ISSUER_OID = "1.3.6.1.4.1.57264.1.1";
const PATH = [prebuiltFolder("cosign", process.env), process.env["PATH"]].join(delimiter);

export interface CosignLab {
  host: string;
  env: Record<string, string>;
  /** Servers other than the registry that cosign tried to reach. The lab's proxy refuses them. */
  refusedHosts: string[];
  publicKey: string;
  /** Pushes new content under the tag, and returns `name@digest`. */
  push(name: string, tag: string): Promise<string>;
  sign(image: string, signer: "own" | "other" | "identity"): Promise<void>;
  /** Signs with the own key, in the format of cosign 2. */
  signInOldFormat(image: string): Promise<void>;
  /** Attests a failed scan with the own key. */
  attest(image: string): Promise<void>;
}

/** The first program that the lab lacks. */
export async function missingProgram(): Promise<string | undefined> {
  for (const name of ["cosign", "docker-registry", "openssl"]) if ((await findTool([name], PATH)) === null) return name;
  return undefined;
}

export async function startCosignLab(undo: Undo): Promise<CosignLab> {
  const home = mkdtempSync(join(tmpdir(), "skerry-cosign-"));
  undo.add(() => rmSync(home, { recursive: true }));
  const refusedHosts: string[] = [];
  const proxy = createServer().on("connect", ({ url = "" }, socket) => {
    refusedHosts.push(url);
    socket.destroy();
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  undo.add(() => void proxy.close());
  const host = await startRegistry(home, undo);
  const env = {
    PATH,
    HOME: home,
    HTTPS_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    NO_PROXY: "127.0.0.1",
    COSIGN_PASSWORD: "",
    // With these, cosign needs no public service of Sigstore.
    SIGSTORE_ROOT_FILE: join(home, "ca.pem"),
    SIGSTORE_REKOR_PUBLIC_KEY: join(home, "other.pub"),
    SIGSTORE_CT_LOG_PUBLIC_KEY_FILE: join(home, "other.pub"),
    TUF_MIRROR: `http://${host}/no-tuf`,
    COSIGN_REKOR_URL: `http://${host}`,
    COSIGN_INSECURE_IGNORE_SCT: "true",
  };
  const run = async (line: string): Promise<void> => {
    const [program = "", ...args] = line.split(/\s+/);
    await promisify(execFile)(program, args, { cwd: home, env });
  };
  const certificate = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  await run(`${certificate} -subj /CN=ca -keyout ca.key -out ca.pem -addext keyUsage=keyCertSign`);
  await run(`${certificate} -subj /CN=ci -keyout ci.key -out ci.pem -CA ca.pem -CAkey ca.key
    -addext basicConstraints=CA:FALSE -addext keyUsage=digitalSignature -addext extendedKeyUsage=codeSigning
    -addext subjectAltName=URI:${IDENTITY} -addext ${ISSUER_OID}=DER:${Buffer.from(ISSUER).toString("hex")}`);
  await run("cosign import-key-pair --yes --key ci.key --output-key-prefix identity");
  for (const name of ["own", "other"]) await run(`cosign generate-key-pair --output-key-prefix ${name}`);
  writeFileSync(join(home, "scan.json"), JSON.stringify({ scan: "failed" }));
  const offline = "--yes --use-signing-config=false --tlog-upload=false";
  let pushed = 0;
  return {
    host,
    env,
    refusedHosts,
    publicKey: readFileSync(join(home, "own.pub"), "utf8"),
    push: async (name, tag) => `${host}/${name}@${await pushImage(`http://${host}/v2/${name}`, tag, pushed++)}`,
    sign: (image, signer) => {
      const chain =
        signer === "identity" ? "--new-bundle-format=false --certificate ci.pem --certificate-chain ca.pem" : "";
      return run(`cosign sign ${offline} --key ${signer}.key ${chain} ${image}`);
    },
    signInOldFormat: (image) => run(`cosign sign ${offline} --key own.key --new-bundle-format=false ${image}`),
    attest: (image) => run(`cosign attest ${offline} --key own.key --type custom --predicate scan.json ${image}`),
  };
}

async function startRegistry(home: string, undo: Undo): Promise<string> {
  const host = `127.0.0.1:${await freePort()}`;
  const config = join(home, "registry.yml");
  writeFileSync(config, JSON.stringify({ version: "0.1", storage: { inmemory: {} }, http: { addr: host } }));
  const registry = spawn("docker-registry", ["serve", config], { stdio: "ignore" });
  undo.add(() => void registry.kill());
  await waitFor(() => fetch(`http://${host}/v2/`), { everyMs: 100 });
  return host;
}

async function pushImage(repository: string, tag: string, number: number): Promise<string> {
  const put = async (url: string, type: string, body: Buffer<ArrayBuffer>): Promise<void> => {
    const response = await fetch(url, { method: "PUT", headers: { "content-type": type }, body });
    if (!response.ok) throw new Error(await response.text());
  };
  const content = Buffer.from(JSON.stringify({ os: "linux", architecture: "amd64", author: String(number) }));
  const config = {
    mediaType: "application/vnd.oci.image.config.v1+json",
    digest: digestOf(content),
    size: content.length,
  };
  const upload = (await fetch(`${repository}/blobs/uploads/`, { method: "POST" })).headers.get("location");
  await put(`${upload}&digest=${config.digest}`, "application/octet-stream", content);
  const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: OCI_MANIFEST, config, layers: [] }));
  await put(`${repository}/manifests/${tag}`, OCI_MANIFEST, manifest);
  return digestOf(manifest);
}
