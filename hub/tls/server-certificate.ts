import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createSecureContext, type Server } from "node:tls";
import { AppError, formatError } from "../../shared/errors.ts";
import { readLimitedFile } from "../../shared/files/file-size.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { KeyAndCertificate } from "../../shared/tls/certificate.ts";

interface CertificateFiles {
  certFile: string;
  keyFile: string;
}

export interface CertificateOptions {
  /**
   * Without these files, the hub creates a self-signed certificate at its first start, and keeps
   * it.
   */
  files?: CertificateFiles;
  dataDir: string;
  /** Host names and addresses by which the hub is reached. */
  hosts: readonly [string, ...string[]];
  clock: Clock;
  log: Log;
}

/** The file in the hub's data folder that holds its self-signed certificate and key. */
export const OWN_CERTIFICATE = "tls.pem";
const READ_AGAIN_MS = 60_000;

/** The hub's TLS certificate. Its files are read again regularly, to pick up a renewal. */
export class ServerCertificate {
  current: KeyAndCertificate;
  /** Says when the current certificate ends, and why its files could not be read again. */
  facts: { endsAt: number; failure: string | null };
  readonly #options: CertificateOptions;
  readonly #files: CertificateFiles;
  readonly #servers: Pick<Server, "setSecureContext">[] = [];
  #stopTimer = (): void => {};

  /** Throws `config` unless the files hold a matching key and certificate. */
  static async open(options: CertificateOptions): Promise<ServerCertificate> {
    return new ServerCertificate(options, options.files ?? (await ownFiles(options)));
  }

  private constructor(options: CertificateOptions, files: CertificateFiles) {
    this.#options = options;
    this.#files = files;
    this.current = readPair(this.#files);
    this.facts = factsOf(this.current);
    this.#readLater();
  }

  /** Makes this server use a renewed certificate for new connections. */
  keepCurrent(server: Pick<Server, "setSecureContext">): void {
    this.#servers.push(server);
  }

  close(): void {
    this.#stopTimer();
  }

  #readLater(): void {
    this.#stopTimer = this.#options.clock.after(READ_AGAIN_MS, () => {
      this.#readAgain();
      this.#readLater();
    });
  }

  #readAgain(): void {
    const { log } = this.#options;
    try {
      const pair = readPair(this.#files);
      this.facts = factsOf(pair);
      if (pair.cert === this.current.cert && pair.key === this.current.key) return;
      this.current = pair;
      log.info({ file: this.#files.certFile }, "using the new certificate");
      for (const server of this.#servers) server.setSecureContext(pair);
    } catch (error) {
      this.facts = { ...this.facts, failure: formatError(error) };
      log.warn({}, `still using the old certificate: ${formatError(error)}`);
    }
  }
}

function factsOf({ cert }: KeyAndCertificate): ServerCertificate["facts"] {
  return { endsAt: new X509Certificate(cert).validToDate.getTime(), failure: null };
}

/** The key and the certificate share one file, so that they can never get out of step. */
async function ownFiles({ dataDir, hosts, clock, log }: CertificateOptions): Promise<CertificateFiles> {
  const file = join(dataDir, OWN_CERTIFICATE);
  if (!existsSync(file)) {
    // The library for certificates takes 3 MB of memory, and only the first start needs it.
    const { selfSigned } = await import("../../shared/tls/certificate.ts");
    const { key, cert } = selfSigned(hosts, clock.now());
    writeDurably(file, key + cert);
    log.info({ file }, "created a certificate: sites can connect when the root pins it (`hubs[].ca`)");
  }
  return { certFile: file, keyFile: file };
}

/** Throws `config` unless the files hold a matching key and certificate. */
export function readPair({ certFile, keyFile }: CertificateFiles): KeyAndCertificate {
  try {
    const pair = { cert: readLimitedFile(certFile).toString(), key: readLimitedFile(keyFile).toString() };
    createSecureContext(pair);
    return pair;
  } catch (cause) {
    throw new AppError("config", "these are no key and certificate that belong together", {
      where: `${certFile}, ${keyFile}`,
      cause,
      fix: "name the PEM files of one certificate in `tls.certFile` and `tls.keyFile`",
    });
  }
}
