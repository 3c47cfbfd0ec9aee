import * as z from "zod/mini";
import { type JoinRequest, joinAnswer } from "../../shared/contract/messages/join.ts";
import { AppError } from "../../shared/errors.ts";
import { type HttpClient, readBody } from "../../shared/http/http-client.ts";
import { askToAllow } from "../../shared/http/proxy.ts";

/** The answer contains the roots, the site record and the head, with their signatures. */
const ANSWER_MAX_BYTES = 32 * 1024 * 1024;
const REDIRECTS = [301, 302, 303, 307, 308];

/** These fields of an RFC 9457 problem are meant for people. */
const problem = z.looseObject({ detail: z.string(), fix: z.optional(z.string()) });

/**
 * Sends `POST /join`. Throws what `HttpClient` throws. Also throws `sender` with the hub's own
 * message if the hub refuses, and `malformed` if the answer does not come from a hub.
 */
export async function askToJoin(
  client: Pick<HttpClient, "request">,
  hub: string,
  request: JoinRequest,
  token: string | undefined,
): Promise<z.infer<typeof joinAnswer>> {
  const response = await client.request({
    method: "POST",
    url: `${hub}/join`,
    headers: {
      "content-type": "application/json",
      accept: "application/json",
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
    },
    body: Buffer.from(JSON.stringify(request)),
    maxBytes: ANSWER_MAX_BYTES,
    expects: [401, 403, ...REDIRECTS],
  });
  const body = parseJson(await readBody(response));
  const answer = joinAnswer.safeParse(body);
  if (response.status === 200 && answer.success) return answer.data;
  const refusal = problem.safeParse(body);
  if (refusal.success) throw new AppError("sender", refusal.data.detail, { fix: refusal.data.fix });
  if (response.status === 403)
    throw new AppError("malformed", "a proxy or web filter forbids the request to the hub with status 403", {
      fix: askToAllow(new URL(hub)),
    });
  throw foreignAnswer(response.status, response.headers.location, new URL(hub).host);
}

function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString());
  } catch {
    return null;
  }
}

function foreignAnswer(status: number, location: string | undefined, host: string): AppError {
  if (status >= 500) {
    return new AppError("unreachable", `the server in front of the hub answers ${status}`, {
      fix:
        `start the hub, or correct the address of the hub in the proxy on ${host}; ` +
        "a proxy that inspects TLS must also trust the hub's certificate",
    });
  }
  const target = location !== undefined && URL.canParse(location) ? ` and leads to ${new URL(location).host}` : "";
  return new AppError(
    "malformed",
    `something other than a hub answers for ${host}: it sends status ${status}${target}`,
    {
      fix: `if this network has a login page, log in there or allow ${host} without login`,
    },
  );
}
