import { ROOT_MAX_BYTES } from "../../shared/contract/documents/root.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { type TrustMessage, trustMessage } from "../../shared/contract/messages/relayed-documents.ts";
import { AppError } from "../../shared/errors.ts";
import { type HttpClient, readBody, statusError } from "../../shared/http/http-client.ts";

const MAX_ROOTS = 100;

/**
 * Requests a hub's chain of roots, starting at the number `from`. Nothing in the result is verified
 * yet.
 */
export async function requestRoots(client: HttpClient, hub: string, from = 1): Promise<TrustMessage> {
  const url = `${hub}/roots${from === 1 ? "" : `?from=${from}`}`;
  const headers = { "accept-encoding": "gzip" };
  const response = await client.request({ url, headers, maxBytes: MAX_ROOTS * ROOT_MAX_BYTES });
  const body = await readBody(response);
  if (response.status !== 200) throw statusError(response.status, "roots");
  return validate(trustMessage, parseJson(body, url), url);
}

function parseJson(bytes: Uint8Array, where: string): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString());
  } catch {
    throw new AppError("malformed", "the server sends no JSON, so it is no hub", { where });
  }
}
