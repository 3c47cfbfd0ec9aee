import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export const PROXY_PORT = 3128;
/** A router redirects HTTPS to this port, to inspect it without any setting at the machine. */
export const INTERCEPT_PORT = 3129;
const HELPERS = "/usr/lib/squid";

export interface SquidOptions {
  /** The only login that the proxy accepts, as `user:password`. */
  login?: string;
  /** The proxy inspects TLS. It then passes no WebSockets, unless `passesWebSockets` is set. */
  inspects?: true;
  passesWebSockets?: true;
  /** The only port that the proxy allows. The default is 443. */
  port?: number;
}

export interface SquidFiles {
  /** Runs Squid in the foreground. */
  command: string[];
  /** The certificate of the authority `CN=Shop Firewall`, with which it inspects TLS. */
  caFile: string;
  /** It has a line for each request or tunnel that has ended. */
  accessLog: string;
}

/** Writes the files of a real Squid into a new folder, which the user `nobody` must be able to reach. */
export function configureSquid(
  folder: string,
  { login, inspects, passesWebSockets, port = 443 }: SquidOptions,
): SquidFiles {
  mkdirSync(folder, { recursive: true });
  const lines = [
    ...(inspects ? inspection(folder) : [`http_port ${PROXY_PORT}`]),
    ...(passesWebSockets ? ["http_upgrade_request_protocols websocket allow all"] : []),
    `acl allowed_port port ${port}`,
    "http_access deny !allowed_port",
    ...(login === undefined ? [] : authentication(folder, login)),
    "http_access allow all",
    `access_log stdio:${folder}/access.log`,
    `cache_log ${folder}/cache.log`,
    "cache deny all",
    "cache_effective_user nobody",
    "max_filedescriptors 512",
    "pid_filename none",
    "pinger_enable off",
    "visible_hostname firewall",
  ];
  writeFileSync(join(folder, "squid.conf"), `${lines.join("\n")}\n`);
  run(folder, "chown", "-R", "nobody", ".");
  // Each Squid gets its own shared memory, because all of them use the same names there.
  const script = `mount -t tmpfs none /dev/shm && exec squid -N -f ${folder}/squid.conf`;
  return {
    command: ["unshare", "--mount", "sh", "-c", script],
    caFile: join(folder, "ca.pem"),
    accessLog: join(folder, "access.log"),
  };
}

function inspection(folder: string): string[] {
  const request = "req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.pem".split(" ");
  run(folder, "openssl", ...request, "-subj", "/CN=Shop Firewall");
  const bump = `ssl-bump tls-cert=${folder}/ca.pem tls-key=${folder}/ca.key`;
  return [
    `http_port ${PROXY_PORT} ${bump}`,
    `https_port ${INTERCEPT_PORT} intercept ${bump}`,
    `sslcrtd_program ${HELPERS}/security_file_certgen`,
    "sslcrtd_children 1",
    "acl hello at_step SslBump1",
    "ssl_bump peek hello",
    "ssl_bump bump all",
    // The hub's certificate is self-signed, so a network team must make such an exception.
    "sslproxy_cert_error allow all",
    "sslproxy_cert_sign signTrusted all",
  ];
}

function authentication(folder: string, login: string): string[] {
  const [user, password = ""] = login.split(":");
  writeFileSync(join(folder, "users"), `${user}:${run(folder, "openssl", "passwd", "-apr1", password)}`);
  return [
    `auth_param basic program ${HELPERS}/basic_ncsa_auth ${folder}/users`,
    "auth_param basic casesensitive on",
    "acl logged_in proxy_auth REQUIRED",
    "http_access deny !logged_in",
  ];
}

function run(cwd: string, program: string, ...args: string[]): string {
  return execFileSync(program, args, { cwd, encoding: "utf8", stdio: "pipe" });
}
