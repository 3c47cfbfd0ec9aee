import { readFileSync, statSync } from "node:fs";
import type { RequestOptions } from "node:https";
import { type ConnectionOptions, createSecureContext, type SecureContext } from "node:tls";
import { AppError } from "../../shared/errors.ts";
import type { Kube, Rights, Servers } from "./kube.ts";
import { RestKube } from "./rest.ts";
import type { RequestLimits } from "./rest-request.ts";
import { type ServerAccess, Transport } from "./rest-transport.ts";

/**
 * Missing settings come from the Pod's service account. `kubeconfig` is the path of a file, and
 * `context` defaults to its current context.
 */
export type KubeSettings =
  | { server?: string | undefined; tokenFile?: string | undefined; caFile?: string | undefined }
  | { kubeconfig: string; context?: string | undefined };

const SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";
const MIB = 1024 * 1024;
/**
 * This is longer than the API server's own timeouts (34 s), because the server's error is more
 * informative than a client timeout.
 */
const TIMEOUT_MS = 40_000;

/**
 * Sends no request yet. Throws `config` for files that cannot be used. `close` aborts open requests
 * and watches.
 */
export async function connect(
  settings: KubeSettings,
  limits: RequestLimits = { timeoutMs: TIMEOUT_MS, maxBodyBytes: 64 * MIB },
): Promise<Kube & Rights & Servers & { close(): void }> {
  const access =
    "kubeconfig" in settings ? await fromKubeconfig(settings.kubeconfig, settings.context) : fromFiles(settings);
  await access.credentials();
  const transport = new Transport(access, limits);
  return Object.assign(new RestKube(transport), { close: () => transport.close() });
}

function fromFiles(settings: Exclude<KubeSettings, { kubeconfig: string }>): ServerAccess {
  const server = serverUrl(settings.server ?? serverOfPod());
  const token = cachedFile(settings.tokenFile ?? `${SERVICE_ACCOUNT}/token`);
  const ca = cachedContext(cachedFile(settings.caFile ?? `${SERVICE_ACCOUNT}/ca.crt`));
  return {
    server,
    credentials: async () => ({
      headers: { authorization: `Bearer ${token().trim()}` },
      tls: server.protocol === "https:" ? { secureContext: ca() } : {},
    }),
  };
}

/** Uses the IP address of the API server, because the cluster's DNS may be down. */
function serverOfPod(): string {
  const host = process.env["KUBERNETES_SERVICE_HOST"];
  if (host === undefined) {
    throw new AppError("config", "no Kubernetes API server is configured, and the agent does not run in a pod", {
      where: "kube.server",
      fix: "set kube.server, kube.tokenFile and kube.caFile, or kube.kubeconfig",
    });
  }
  const bracketed = host.includes(":") ? `[${host}]` : host;
  return `https://${bracketed}:${process.env["KUBERNETES_SERVICE_PORT"] ?? "443"}`;
}

/**
 * Reads the file again after it was replaced, because the kubelet renews tokens about once an hour.
 * The calls are synchronous, because these files are in memory, and an asynchronous `stat` before
 * each request takes ten times as long.
 */
function cachedFile(path: string): () => string {
  let readMtimeMs = Number.NaN;
  let text = "";
  return () => {
    try {
      const { mtimeMs } = statSync(path);
      if (mtimeMs !== readMtimeMs) {
        text = readFileSync(path, "utf8");
        readMtimeMs = mtimeMs;
      }
      return text;
    } catch (cause) {
      const code = cause instanceof Error && "code" in cause ? String(cause.code) : "unknown error";
      throw new AppError("config", `cannot read the file (${code})`, { where: path, cause });
    }
  };
}

/**
 * All connections share one TLS context. Otherwise each connection would parse and keep its own
 * copy of the certificates.
 */
function cachedContext(file: () => string): () => SecureContext {
  let contextCa = "";
  let context: SecureContext | null = null;
  return () => {
    const ca = file();
    if (context === null || ca !== contextCa) context = createSecureContext({ ca });
    contextCa = ca;
    return context;
  };
}

/** The library takes some 40 MB of memory, so only sites with a kubeconfig import it. */
async function fromKubeconfig(path: string, context: string | undefined): Promise<ServerAccess> {
  const { KubeConfig } = await import("@kubernetes/client-node");
  const config = new KubeConfig();
  const unusable = (message: string, cause?: unknown) =>
    new AppError("config", cause instanceof Error ? `${message}: ${cause.message}` : message, { where: path, cause });
  try {
    config.loadFromFile(path);
  } catch (cause) {
    throw unusable("cannot read the kubeconfig", cause);
  }
  if (context !== undefined) {
    const names = config.getContexts().map(({ name }) => name);
    const fix = `its contexts are: ${names.join(", ") || "none"}`;
    if (!names.includes(context))
      throw new AppError("config", `the kubeconfig has no context ${context}`, { where: path, fix });
    config.setCurrentContext(context);
  }
  const cluster = config.getCurrentCluster();
  if (cluster === null) throw unusable("the current context names no cluster");
  if (cluster.proxyUrl !== undefined) throw unusable("`proxy-url` is not supported");
  return {
    server: serverUrl(cluster.server),
    credentials: async () => {
      // This runs for each request, so that the library can renew the token of an exec plugin.
      const headers: Record<string, string> = {};
      const options: RequestOptions & ConnectionOptions = { headers };
      try {
        await config.applyToHTTPSOptions(options);
      } catch (cause) {
        throw unusable("cannot use the credentials of the current context", cause);
      }
      const { auth, ca, cert, key, pfx, passphrase, rejectUnauthorized, servername } = options;
      if (typeof auth === "string") headers["authorization"] = `Basic ${Buffer.from(auth).toString("base64")}`;
      const tls = { ca, cert, key, pfx, passphrase, rejectUnauthorized, servername };
      return { headers, tls: Object.fromEntries(Object.entries(tls).filter(([, value]) => value !== undefined)) };
    },
  };
}

function serverUrl(text: string): URL {
  const url = URL.parse(text);
  if (url !== null && (url.protocol === "https:" || url.protocol === "http:")) return url;
  throw new AppError("config", "not an http or https address", { where: `kube.server ${text}` });
}
