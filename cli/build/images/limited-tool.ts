import { AppError } from "../../../shared/errors.ts";
import { mentionsRateLimit } from "../../../shared/images/rate-limit-text.ts";
import { withDetails } from "../../error-details.ts";
import { RateLimit } from "./rate-limit.ts";
import { RegistryClient } from "./registry-client.ts";

/**
 * Runs Helm or cosign again after a registry has answered 429. These tools do not print
 * `Retry-After`, so the header is read from the address that their error names.
 */
export async function withinRateLimit<T>(
  { registry, where }: { registry: string; where: string },
  env: Readonly<Record<string, string | undefined>>,
  run: () => Promise<T>,
): Promise<T> {
  const client = new RegistryClient(env);
  const attempt = async () => {
    const result = run();
    const failure = await result.then(
      () => "",
      (error: unknown) => (error instanceof AppError ? error.message : ""),
    );
    if (!mentionsRateLimit(failure)) return { status: 200, headers: {}, result };
    const url = /(?:GET|HEAD|fetch) "?(https?:\/\/[^\s"]*[^\s":])/.exec(failure)?.[1];
    return { status: 429, headers: url === undefined ? {} : await client.headersAt(url), result };
  };
  const { result } = await new RateLimit(registry)
    .send(attempt)
    .catch((error: unknown) => Promise.reject(withDetails(error, { where })))
    .finally(() => client.close());
  return await result;
}
