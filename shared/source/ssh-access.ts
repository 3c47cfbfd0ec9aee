/** Reads what the hub needs to reach a Git server over SSH: address, deploy key and host keys. */
import { unescape as percentDecode } from "node:querystring";
import { parsePrivateKey } from "../crypto/ssh-private-key.ts";
import { formatPublicKey, isSecurityKey, parsePublicKey } from "../crypto/ssh-public-key.ts";
import { AppError, messageOf } from "../errors.ts";
import { readTextFile } from "../files/read-text-file.ts";

export interface SshAddress {
  user: string | undefined;
  /** An IPv6 address has no brackets here. */
  host: string;
  port: number | undefined;
  /** The path as Git sends it to the server. It is absolute, or relative to the user's home. */
  path: string;
}

const USER = String.raw`(?:(?<user>\w[\w.+@-]*)@)?`;
const HOST = String.raw`(?<host>\w[\w.-]*|\[[\da-fA-F:.]+\])`;
/** Git knows these three forms. Only the last one can have both a port and a relative path. */
const FORMS = [
  String.raw`^ssh://${USER}${HOST}(?::(?<port>\d+))?(?<path>/\S+)$`,
  String.raw`^(?!https?:|ssh:)${USER}${HOST}:(?!//|-|[^/]*@)(?<path>\S+)$`,
  String.raw`^\[${USER}${HOST}:(?<port>\d+)\]:(?!-)(?<path>\S+)$`,
].map((form) => new RegExp(form));

/** Returns null for any other text, and for an address with a password. */
export function parseSshAddress(text: string): SshAddress | null {
  const { user, host, port, path } = FORMS.map((form) => form.exec(text)?.groups).find(Boolean) ?? {};
  if (host === undefined || path === undefined || Number(port) < 1 || Number(port) > 65_535) return null;
  return {
    user,
    host: host.replace(/^\[|\]$/g, ""),
    port: port === undefined ? undefined : Number(port),
    path: text.startsWith("ssh://") ? percentDecode(path).replace(/^\/~/, "~") : path,
  };
}

/** The inverse of `parseSshAddress`. It leaves out the port 22. */
export function formatSshAddress({ user, host, port = 22, path }: SshAddress): string {
  const login = `${user === undefined ? "" : `${user}@`}${host.includes(":") ? `[${host}]` : host}`;
  if (!/^[/~]/.test(path)) return port === 22 ? `${login}:${path}` : `[${login}:${port}]:${path}`;
  return `ssh://${login}${port === 22 ? "" : `:${port}`}${encodeURI(path.replace(/^~/, "/~"))}`;
}

/** Whether the line is a public key that the hub can pin. */
export function isHostKey(line: string): boolean {
  try {
    return !isSecurityKey(parsePublicKey(line));
  } catch {
    return false;
  }
}

export interface DeployKey {
  /** The private key in OpenSSH's format. */
  text: string;
  /** The line that people give to the Git server. */
  publicKey: string;
}

/** Throws `config` for an unreadable file, and `key` for a key that the hub cannot use. */
export function readDeployKey(file: string): DeployKey {
  const fix = "name a private key without a passphrase, as from `ssh-keygen -t ed25519 -N '' -f FILE`";
  const text = `${readTextFile(file, "the deploy key cannot be read", fix).trim()}\n`;
  const refuse = (why: string) => new AppError("key", `the deploy key cannot be used: ${why}`, { where: file, fix });
  if (!text.startsWith("-----BEGIN OPENSSH PRIVATE KEY-----"))
    throw refuse("it is not a private key in OpenSSH's format");
  try {
    return { text, publicKey: formatPublicKey(parsePrivateKey(text).public) };
  } catch (error) {
    throw refuse(messageOf(error));
  }
}
