import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { HttpClient, readBody } from "../../shared/http/http-client.ts";
import { repositoryOf } from "../../shared/images/image-layout.ts";
import { type Descriptor, DOCUMENT_MAX_BYTES, MANIFEST_TYPES, resolveManifest } from "../../shared/images/oci.ts";
import { pinnedDigest } from "../../shared/render/images.ts";
import type { SiteConnector } from "../network/site-connector.ts";

/** Returns the address of an image's registry, and the image's path there. */
export function registryOf(image: string): { origin: string; path: string } {
  const [, host = "docker.io", path = ""] = /^(?:([^/]*[.:][^/]*|localhost)\/)?(.*)$/.exec(repositoryOf(image)) ?? [];
  if (host !== "docker.io") return { origin: `https://${host}`, path };
  return { origin: "https://registry-1.docker.io", path: path.includes("/") ? path : `library/${path}` };
}

/**
 * Reads the manifest of a pinned image without a login. Returns null if the registry does not give
 * it out that way.
 */
export async function readLayers(
  image: string,
  platform: string,
  connector: SiteConnector,
): Promise<Descriptor[] | null> {
  const [{ origin, path }, digest] = [registryOf(image), pinnedDigest(image)];
  const headers: Record<string, string> = { accept: MANIFEST_TYPES };
  const load = async (part: string): Promise<Uint8Array> => {
    const url = `${origin}/v2/${path}/manifests/${part}`;
    let answer = await get(url, headers, connector);
    if (answer.challenge !== undefined) {
      headers["authorization"] = await anonymousToken(answer.challenge, path, connector);
      answer = await get(url, headers, connector);
    }
    if (`sha256:${sha256Hex(answer.body)}` !== part) throw new AppError("digest", "the registry lacks the manifest");
    return answer.body;
  };
  // Whatever has gone wrong, the node's own pull will report it.
  return digest === null
    ? null
    : await resolveManifest(digest, platform, load).then(
        ({ layers }) => layers,
        () => null,
      );
}

/** See https://distribution.github.io/distribution/spec/auth/token */
async function anonymousToken(challenge: string, path: string, connector: SiteConnector): Promise<string> {
  const [, realm] = /^bearer\b.*\brealm="(https:[^"]*)"/i.exec(challenge) ?? [];
  if (realm === undefined) throw new AppError("unreachable", "the registry requires a login");
  const url = new URL(realm);
  url.searchParams.set("service", /\bservice="([^"]*)"/i.exec(challenge)?.[1] ?? "");
  url.searchParams.set("scope", `repository:${path}:pull`);
  const answer = JSON.parse(Buffer.from((await get(url.href, {}, connector)).body).toString());
  return `Bearer ${answer.token ?? answer.access_token}`;
}

async function get(
  url: string,
  headers: Readonly<Record<string, string>>,
  connector: SiteConnector,
): Promise<{ challenge: string | undefined; body: Uint8Array }> {
  const client = new HttpClient({ url, connector: connector.withoutFallback(), idleTimeoutMs: 10_000 });
  try {
    const response = await client.request({ url, headers, maxBytes: DOCUMENT_MAX_BYTES, expects: [401] });
    return { challenge: response.headers["www-authenticate"], body: await readBody(response) };
  } finally {
    client.close();
  }
}
