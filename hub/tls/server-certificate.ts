import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createSecureContext, type Server } from "node:tls";
import { AppError, formatError } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { type KeyAndCertificate, selfSigned } from "../common/tls/certificate.ts";

interface CertificateFiles {
  certFile: string;
  keyFile: string;
}

export interface CertificateOptions {
  /** Left out: the hub makes a certificate at its first start, and keeps it. */
  files?: CertificateFiles;
  dataDir: string;
  /** Host names and addresses by which the hub is reached. */
  hosts: readonly [string, ...string[]];
  clock: Clock;
  log: Log;
}

/** The certificate that the hub made, in its data folder. */
export const OWN_CERTIFICATE = "tls.pem";
const READ_AGAIN_MS = 60_000;

/** What the hub shows of itself with TLS. */
export class ServerCertificate {
  current: KeyAndCertificate;
  readonly #options: CertificateOptions;
  readonly #files: CertificateFiles;
  readonly #servers: Pick<Server, "setSecureContext">[] = [];
  #stopTimer = (): void => {};

  /** Throws `config` where the files are no key and certificate that belong together. */
  constructor(options: CertificateOptions) {
    this.#options = options;
    this.#files = options.files ?? ownFiles(options);
    this.current = readPair(this.#files);
    this.#readLater();
  }

  /** A renewed certificate counts for new connections to this server. */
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
      if (pair.cert === this.current.cert && pair.key === this.current.key) return;
      this.current = pair;
      log.info({ file: this.#files.certFile }, "using the new certificate");
      for (const server of this.#servers) server.setSecureContext(pair);
    } catch (error) {
      log.warn({}, `still using the old certificate: ${formatError(error)}`);
    }
  }
}

/**
 * One file for both, so that there are never a key and a certificate that do not belong together.
 */
function ownFiles({ dataDir, hosts, clock, log }: CertificateOptions): CertificateFiles {
  const file = join(dataDir, OWN_CERTIFICATE);
  if (!existsSync(file)) {
    const { key, cert } = selfSigned(hosts, clock.now());
    writeDurably(file, key + cert);
    log.info({ file }, "created a certificate: sites can connect when the root pins it (`hubs[].ca`)");
  }
  return { certFile: file, keyFile: file };
}

function readPair({ certFile, keyFile }: CertificateFiles): KeyAndCertificate {
  try {
    const pair = { cert: readFileSync(certFile, "utf8"), key: readFileSync(keyFile, "utf8") };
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
