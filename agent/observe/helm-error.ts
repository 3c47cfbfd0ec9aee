import { gunzipHead } from "../../shared/files/gzip-head.ts";
import { type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { plainText } from "../../shared/plain-text.ts";

/** A release can be megabytes long, but its description is near the start. */
const HEAD_LENGTH = 8192;
const MAX_LENGTH = 300;
/** These beginnings repeat what the status already says, or what follows them. */
const PREAMBLE =
  /^(?:Error: |(?:INSTALLATION|UPGRADE) FAILED: |(?:Upgrade|Release) "[^"]*" failed: |server-side apply failed for object .*?Kind=\w+: )+/;

/** Returns the description of a failed revision, or null if Helm's Secret cannot be read. */
export function errorOfRevision(secret: KubeObject): string | null {
  try {
    // Kubernetes and Helm each encode the release in Base64.
    const head = String(objectAt(secret, "data")["release"]).slice(0, HEAD_LENGTH);
    const packed = Buffer.from(Buffer.from(head, "base64").toString(), "base64");
    const text = gunzipHead(packed).toString();
    const [, description] = /"info":\{[^{]*?"description":"((?:[^"\\]|\\.){1,4000})/.exec(text) ?? [];
    return description === undefined ? null : quoteHelm(JSON.parse(`"${description}"`));
  } catch {
    return null;
  }
}

/** Returns Helm's last error in the log of a Job, or null if there is none. */
export function errorInLog(log: readonly string[]): string | null {
  const line = log.findLast((each) => each.startsWith("Error: "));
  return line === undefined ? null : quoteHelm(line);
}

/** Leaves out quoted objects, refused strings and the logins in addresses, which may be secret. */
function quoteHelm(error: string): string {
  const text = error
    .replaceAll(/\s+/g, " ")
    .replace(PREAMBLE, "")
    .replace(/\{(?:.*\}|.*)/, "{...}")
    .replaceAll(/(value: )"(?:[^"\\]|\\.)*"?/g, '$1"..."')
    .replaceAll(/:\/\/[^/ ]*@/g, "://");
  return plainText(text.trim().slice(0, MAX_LENGTH));
}
