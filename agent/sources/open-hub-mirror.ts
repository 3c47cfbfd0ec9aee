import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { type FileAnswer, type FileRequest, USE_HTTPS } from "../../shared/contract/messages/mirror-file.ts";
import { AppError } from "../../shared/errors.ts";
import type { Connector } from "../../shared/http/connect.ts";
import { httpMirrorSource } from "../../shared/source/http-mirror.ts";
import type { Source } from "../../shared/source/source.ts";

/** The address at which the hub serves everything except MQTT. */
export interface HubWebAddress {
  /** The URL has the form `https://host:port`. */
  url: string;
  /** The trusted certificates in PEM. If this is empty, the public authorities are trusted. */
  pins: string;
}

export interface HubMirrorOptions {
  /** Returns the hubs in the newest root that use TLS. */
  hubs(): readonly HubWebAddress[];
  /** This is called if the server does not present the pinned certificate. */
  onUntrusted(url: string): void;
  login(nonce: string, host: string): string;
  /**
   * Requests a file over the MQTT connection to the hub at `url`. Returns undefined if the site has
   * no such connection.
   */
  askForFile?(url: string, request: FileRequest): Promise<FileAnswer> | undefined;
  connector: Connector;
}

/** Opens the hub's own mirror as a source. A poll tries each hub until one answers. */
export function openHubMirror({ hubs, onUntrusted, login, askForFile, connector }: HubMirrorOptions): Source {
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
    current = { address, source: httpMirrorSource({ url: `${url}/mirror`, pins, login, connector, askForFile: ask }) };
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
      // A standby hub refuses the connection, so the error from another hub is more informative.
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
