import { equalJson } from "../../shared/documents/canonical-json.ts";
import { AppError } from "../../shared/errors.ts";
import type { ProxyEnv } from "../../shared/http/proxy.ts";
import { type FileAnswer, type FileRequest, USE_HTTPS } from "../../shared/messages/mirror-file.ts";
import { httpMirrorSource } from "../../shared/source/http-mirror.ts";
import type { Source } from "../../shared/source/source.ts";

/** Where the hub answers everything but MQTT. */
export interface HubWebAddress {
  /** `https://host:port`. */
  url: string;
  /** PEM of the certificates that are trusted; empty: the public authorities. */
  pins: string;
}

export interface HubMirrorOptions {
  /** The hubs with TLS of the newest root. */
  hubs(): readonly HubWebAddress[];
  /** The server shows another certificate than the pinned one. */
  onUntrusted(url: string): void;
  login(nonce: string, host: string): string;
  /** Over the connection to the hub at `url`. Undefined where the site has none. */
  askForFile?(url: string, request: FileRequest): Promise<FileAnswer> | undefined;
  proxy: ProxyEnv;
}

/** Port `source` over the hub's own mirror. A poll tries each hub until one answers. */
export function openHubMirror({ hubs, onUntrusted, login, askForFile, proxy }: HubMirrorOptions): Source {
  let current: { address: HubWebAddress; source: Source } | null = null;
  const source = (): Source => {
    if (current !== null) return current.source;
    throw new AppError("unreachable", "this site knows no hub with TLS, whose mirror it could use", {
      fix: "name a hub with mqtts:// in the root, and give the site another source or a join file",
    });
  };
  const follow = async (address: HubWebAddress): Promise<void> => {
    if (equalJson(address, current?.address)) return;
    await current?.source.close();
    const { url, pins } = address;
    const ask = async (request: FileRequest) => askForFile?.(url, request) ?? USE_HTTPS;
    current = { address, source: httpMirrorSource({ url: `${url}/mirror`, pins, login, proxy, askForFile: ask }) };
  };
  return {
    get address() {
      return current?.source.address ?? "hub";
    },
    heads: async (only) => {
      const isCurrent = ({ url }: HubWebAddress): number => Number(url === current?.address.url);
      const errors: unknown[] = [];
      for (const address of hubs().toSorted((a, b) => isCurrent(b) - isCurrent(a))) {
        await follow(address);
        try {
          return await source().heads(only);
        } catch (error) {
          if (error instanceof AppError && error.code === "signature") onUntrusted(address.url);
          errors.push(error);
        }
      }
      if (errors.length === 0) return source().heads(only);
      // A hub that stands by refuses the connection, so the answer of another one says more.
      throw errors.find((error) => error instanceof AppError && error.cause === undefined) ?? errors.at(-1);
    },
    roots: (head, after) => source().roots(head, after),
    fleetHead: (head) => source().fleetHead(head),
    record: (head, site) => source().record(head, site),
    versions: (head) => source().versions(head),
    manifest: (ref) => source().manifest(ref),
    blobs: (ref, wanted) => source().blobs(ref, wanted),
    delta: (head, from) => source().delta(head, from),
    imageFile: async (...file) => (await source().imageFile?.(...file)) ?? null,
    close: async () => current?.source.close(),
  };
}
