import { assertNever } from "../../../shared/errors.ts";
import type { ProxyEnv } from "../../../shared/http/proxy.ts";
import type { Clock } from "../../../shared/ports.ts";
import { JsonClient } from "../../sending/json-client.ts";
import { ServerRefusal } from "../../sending/server-refusal.ts";
import type { CommitStatus } from "../../store/store.ts";

export const GIT_HOSTS = ["github", "gitlab", "gitea"] as const;

export interface GitHostOptions {
  kind: (typeof GIT_HOSTS)[number];
  /** This is the server's URL without a path, such as https://api.github.com. */
  api: string;
  /** This is `owner/name`, or for GitLab the full path including all groups. */
  project: string;
  token: string;
  ca?: string;
  /** Each status links to the web UI at this address. */
  page?: string | undefined;
  proxy: ProxyEnv;
  clock: Pick<Clock, "now">;
}

interface Request {
  path: string;
  authorization: string;
  body: object;
}

/** `send` throws `ServerRefusal` if the server refuses a status. */
export function gitHost(options: GitHostOptions): { send(status: CommitStatus): Promise<void>; close(): void } {
  const api = options.api.replace(/\/+$/, "");
  const { authorization } = requestOf(options, { rollout: "", commit: "", state: "pending", words: "" });
  const { ca, proxy, clock } = options;
  const fix = "check `repository.status` of the hub's configuration, and the permissions of its token";
  const client = new JsonClient({ url: api, authorization, proxy, clock, fix, ...(ca !== undefined && { ca }) });
  const post = ({ path, body }: Pick<Request, "path" | "body">) => client.post(api + path, JSON.stringify(body));
  const sendOne = async (status: CommitStatus): Promise<void> => {
    const request = requestOf(options, status);
    try {
      await post(request);
    } catch (error) {
      // GitLab refuses to change the text of a running status, but it does replace a canceled
      // status.
      const isRunning = error instanceof ServerRefusal && error.message.includes("Cannot transition status");
      if (options.kind !== "gitlab" || !isRunning) throw error;
      await post({ ...request, body: { ...request.body, state: "canceled" } });
      await post(request);
    }
  };
  return {
    send: async (status) => {
      // A commit that the server refuses must not keep the others from getting their status.
      const refusals: ServerRefusal[] = [];
      for (const commit of [status.commit, ...(status.merges ?? [])]) {
        await sendOne({ ...status, commit }).catch((error: unknown) => {
          if (!(error instanceof ServerRefusal) || error.retryAfterMs > 0) throw error;
          refusals.push(error);
        });
      }
      if (refusals[0] !== undefined) throw refusals[0];
    },
    close: () => client.close(),
  };
}

function requestOf(options: GitHostOptions, { rollout, commit, state, words }: CommitStatus): Request {
  const { kind, project, token, page } = options;
  const context = `skerry/${rollout}`;
  const target = page === undefined ? {} : { target_url: page };
  switch (kind) {
    case "github":
      return {
        path: `/repos/${project}/statuses/${commit}`,
        authorization: `Bearer ${token}`,
        body: { state, context, description: truncate(words.replaceAll(FOUR_BYTES, "?"), 140), ...target },
      };
    case "gitea":
      return {
        path: `/api/v1/repos/${project}/statuses/${commit}`,
        authorization: `token ${token}`,
        body: { state, context, description: truncate(words, 255), ...target },
      };
    case "gitlab":
      return {
        path: `/api/v4/projects/${encodeURIComponent(project)}/statuses/${commit}`,
        authorization: `Bearer ${token}`,
        body: { state: GITLAB_STATES[state], name: context, description: truncate(words, 255), ...target },
      };
    default:
      return assertNever(kind);
  }
}

/** GitHub refuses a description with a character that takes four bytes, such as most emoji. */
const FOUR_BYTES = /[\u{10000}-\u{10FFFF}]/gu;

const GITLAB_STATES = { pending: "running", success: "success", failure: "failed", error: "failed" } as const;

/** The cut may fall within an emoji, and half of one is not valid Unicode. */
function truncate(text: string, maxLength: number): string {
  return (text.length > maxLength ? `${text.slice(0, maxLength - 1)}…` : text).toWellFormed();
}
