import { expect, onTestFinished } from "vitest";
import type * as z from "zod/mini";
import { type ApiOptions } from "../../../hub/http/options.ts";
import type { HubPort } from "../../../hub/views/snapshot.ts";
import { problem } from "../../../shared/contract/api/verb.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { startApi } from "./start-api.ts";

/** Serves the API until the test ends. `read` and `refusal` check each answer against its schema. */
export async function serveApi(hub: HubPort, more: Partial<ApiOptions> = {}) {
  const api = await startApi(hub, more);
  onTestFinished(() => api.stop());
  return {
    ...api,
    read: async <T>(schema: z.ZodMiniType<T>, path: string): Promise<T> => {
      const response = await fetch(`${api.url}${path}`);
      const body: unknown = await response.json();
      expect([response.status, body]).toEqual([200, body]);
      return validate(schema, body, path);
    },
    refusal: async (path: string) => {
      const { code, detail, fix } = validate(problem, await (await fetch(`${api.url}${path}`)).json(), path);
      return { code, detail, fix };
    },
  };
}
