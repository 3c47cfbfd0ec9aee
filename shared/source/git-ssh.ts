/** Git's protocol over SSH (gitprotocol-pack(5)). Only the hub imports this file. */
import { createWriteStream } from "node:fs";
import { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { ClientChannel, ServerHostKeyAlgorithm } from "ssh2";
import { fingerprint, type PublicKey, parsePublicKey } from "../crypto/ssh-public-key.ts";
import { AppError, messageOf } from "../errors.ts";
import { DEFAULT_MINIMUM_RATE, watchRate } from "../http/http-client.ts";
import type { Download } from "./git-calls.ts";
import {
  FLUSH,
  fetchRequest,
  fetchRequestV1,
  HEADS_MAX_BYTES,
  lsRefsRequest,
  type Packet,
  readPack,
  readPackets,
  readRefs,
  requirePartialFetch,
  SERVICE,
} from "./git-protocol.ts";
import type { GitRemote, GitTransport } from "./git-server.ts";
import type { DeployKey, SshAddress } from "./ssh-access.ts";

export interface SshLogin {
  address: SshAddress;
  key: DeployKey;
  /** The server must have one of these public keys. */
  hostKeys: readonly string[];
}

/** The signature algorithms for each type of host key. RSA with SHA-1 is left out. */
const ALGORITHMS: Readonly<Record<string, readonly ServerHostKeyAlgorithm[]>> = {
  "ssh-ed25519": ["ssh-ed25519"],
  "ecdsa-sha2-nistp256": ["ecdsa-sha2-nistp256"],
  "ecdsa-sha2-nistp384": ["ecdsa-sha2-nistp384"],
  "ssh-rsa": ["rsa-sha2-512", "rsa-sha2-256"],
};
const MESSAGE_MAX_CHARS = 400;

type ProtocolVersion = 1 | 2;

/** Each call has a connection of its own, as with `git fetch`. */
export function sshTransport(login: SshLogin, remote: GitRemote): GitTransport {
  let current: UploadPack | undefined;
  let knownVersion: ProtocolVersion = 2;
  const run = async <T>(talk: (session: UploadPack) => Promise<T>, version = knownVersion): Promise<T> => {
    const session = new UploadPack(login, remote, version);
    current = session;
    try {
      const result = await talk(session).finally(() => session.close());
      knownVersion = version;
      return result;
    } catch (error) {
      // A server without `AcceptEnv GIT_PROTOCOL` refuses the request for version 2. The second
      // attempt needs a new connection, because a server may allow only one session for each.
      if (version === 2 && session.isStarting && current === session) return run(talk, 1);
      throw error;
    }
  };
  return {
    mayServeOnlyHeads: true,
    heads: (prefixes) =>
      run(async ({ input, packets }) => {
        let { heads } = await readRefs(untilFlush(packets));
        if (heads === null) {
          input.write(lsRefsRequest(prefixes));
          ({ heads } = await readRefs(untilFlush(packets)));
        }
        if (heads === null) throw new AppError("malformed", "the Git server does not list its branches");
        // Without this last packet, the server logs that its client has hung up.
        input.end(FLUSH);
        return heads;
      }),
    download: ({ wanted, file }: Download, signal) =>
      run(async ({ input, packets }) => {
        const { heads, capabilities } = await readRefs(untilFlush(packets));
        if (wanted.isPartial) requirePartialFetch(capabilities);
        // The server may wait for further requests until its input ends.
        input.end(heads === null ? fetchRequest(wanted) : fetchRequestV1(capabilities, wanted));
        await pipeline(readPack(packets), createWriteStream(file), { signal });
      }),
    disconnect: () => {
      current?.close();
      current = undefined;
    },
  };
}

/** Yields the packets of one list of refs or capabilities, and leaves the later ones unread. */
async function* untilFlush(packets: AsyncIterator<Packet>): AsyncGenerator<Packet> {
  for (let size = 0; size <= HEADS_MAX_BYTES;) {
    const { done, value } = await packets.next();
    if (done) return;
    yield value;
    if (value === "flush") return;
    size += value.length + 4;
  }
  throw new AppError("too-large", `the server sends more than ${HEADS_MAX_BYTES} bytes`);
}

/** One run of `git-upload-pack` on the server. Reading `packets` throws whatever goes wrong. */
class UploadPack {
  /** Is true from the login until the server has accepted the command. */
  isStarting = false;
  readonly input: PassThrough = new PassThrough();
  readonly packets: AsyncGenerator<Packet>;
  readonly #login: SshLogin;
  readonly #output = new PassThrough().on("error", () => {});
  readonly #socket = new Socket().setNoDelay();
  readonly #idle: NodeJS.Timeout;
  readonly #stopWatch: () => void;
  #received = 0;
  #exitError: AppError | undefined;
  #sayGoodbye = (): void => {};

  constructor(login: SshLogin, remote: GitRemote, version: ProtocolVersion) {
    const { idleTimeoutMs, minimumRate = DEFAULT_MINIMUM_RATE, maxResponseBytes } = remote;
    const fail = (message: string) => this.#fail(new AppError("unreachable", message));
    this.#login = login;
    this.packets = readPackets(this.#read(maxResponseBytes));
    // Only Git's output counts, because an SSH server sends keep-alives also while Git is stuck.
    this.#idle = setTimeout(() => fail(`the server sends nothing for ${idleTimeoutMs / 1000} s`), idleTimeoutMs);
    this.#stopWatch = watchRate(() => this.#received, minimumRate, fail);
    this.#connect(version).catch((error: unknown) => fail(`no connection: ${messageOf(error)}`));
  }

  close(): void {
    clearTimeout(this.#idle);
    this.#stopWatch();
    this.#fail(new AppError("unreachable", "the connection is closed"));
    // The goodbye waits for the last input, which is still on its way to the socket.
    setImmediate(() => {
      this.#sayGoodbye();
      this.#socket.destroy();
    });
  }

  /** Only the first error counts. */
  #fail(error: AppError): void {
    this.#output.destroy(error);
  }

  async *#read(maxBytes: number): AsyncGenerator<Uint8Array> {
    for await (const chunk of this.#output) {
      this.#received += chunk.length;
      this.#idle.refresh();
      if (this.#received > maxBytes) throw new AppError("too-large", `the server sends more than ${maxBytes} bytes`);
      yield chunk;
    }
    if (this.#exitError !== undefined) throw this.#exitError;
  }

  async #connect(version: ProtocolVersion): Promise<void> {
    // The library is loaded here, so that a hub that reads over HTTPS does not keep it in memory.
    const { default: ssh2 } = await import("ssh2");
    if (this.#output.destroyed) return;
    const { address, key, hostKeys } = this.#login;
    const pinned = hostKeys.map(parsePublicKey);
    const client = new ssh2.Client();
    const command = `${SERVICE} '${address.path.replaceAll("'", String.raw`'\''`)}'`;
    let hasStarted = false;
    client.on("ready", () => {
      this.isStarting = true;
      client.exec(command, version === 2 ? { env: { GIT_PROTOCOL: "version=2" } } : {}, (error, channel) => {
        if (error) return this.#fail(connectionError(error, key));
        this.isStarting = false;
        hasStarted = true;
        this.#attach(channel);
      });
    });
    client.on("error", (error) => this.#fail(connectionError(error, key)));
    client.on("close", () => hasStarted || this.#fail(new AppError("unreachable", "the server closes the connection")));
    // Pinned types come first. The others follow, so that an error can show the server's key.
    const types = new Set([...pinned.map(({ type }) => type), ...Object.keys(ALGORITHMS)]);
    client.connect({
      sock: this.#socket.connect(address.port ?? 22, address.host),
      username: address.user ?? "",
      privateKey: key.text,
      readyTimeout: 0,
      algorithms: { serverHostKey: [...types].flatMap((type) => ALGORITHMS[type] ?? []) },
      hostVerifier: (offered: Buffer) => this.#isPinned(offered, pinned),
    });
    this.#sayGoodbye = () => client.end();
  }

  #isPinned(wire: Buffer, pinned: readonly PublicKey[]): boolean {
    if (pinned.some((key) => wire.equals(key.wire))) return true;
    const message = `the Git server offers the host key ${fingerprint({ wire })}, which is not pinned`;
    const fix =
      "ask the server's operator whether this fingerprint is right; if so, add that key to `repository.hostKeys` and restart the hub";
    this.#fail(new AppError("unreachable", message, { fix }));
    return false;
  }

  #attach(channel: ClientChannel): void {
    let stderr = "";
    let hasOutput = false;
    channel.stderr.on("data", (chunk: Buffer) => {
      // GitLab puts lines of `=` around its message.
      stderr = (stderr + chunk.toString()).replaceAll(/(?:[^!-~]|remote:|={3,})+/g, " ").slice(0, MESSAGE_MAX_CHARS);
    });
    channel.on("error", (error: Error) => this.#fail(connectionError(error, this.#login.key)));
    channel.once("data", () => {
      hasOutput = true;
    });
    channel.on("close", (code?: number | null) => {
      const reason = stderr.trim() || `exit code ${code}`;
      const fix = `check the path, and that the repository has the deploy key ${this.#login.key.publicKey}`;
      if (code && hasOutput) this.#exitError = new AppError("unreachable", `the Git server reports: ${reason}`);
      else if (code) this.#exitError = new AppError("not-found", `the Git server reports: ${reason}`, { fix });
      this.#output.end();
    });
    this.input.pipe(channel).pipe(this.#output, { end: false });
  }
}

function connectionError(cause: Error & { level?: string; code?: unknown }, { publicKey }: DeployKey): AppError {
  if (cause.level !== "client-authentication") {
    // The message may come from the server. It is empty if Node has tried several addresses.
    const reason = (cause.message || String(cause.code)).replaceAll(/[^ -~]+/g, " ").slice(0, MESSAGE_MAX_CHARS);
    return new AppError("unreachable", `no connection: ${reason}`, { cause });
  }
  const fix = `check the user in the address, and add this public key to the repository as a read-only deploy key: ${publicKey}`;
  return new AppError("unreachable", "the Git server refuses the hub's deploy key", { cause, fix });
}
