import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { onTestFinished } from "vitest";

export interface Comment {
  by: string;
  body: string;
}

const NOTES = "/api/v4/projects/7/merge_requests/1/notes";
const HOSTS = {
  github: {
    bot: "github-actions[bot]",
    list: "/repos/shops/fleet/issues/1/comments",
    one: "/repos/shops/fleet/issues/comments",
    edit: "PATCH",
  },
  gitlab: { bot: "project_7_bot", list: NOTES, one: NOTES, edit: "PUT" },
};

/** Serves the comments of one pull request with the routes of a Git host. Returns its address. */
export async function serveComments(kind: keyof typeof HOSTS, comments: Comment[]): Promise<string> {
  const { bot, list, one, edit } = HOSTS[kind];
  const server = createServer(async (request, response) => {
    const { origin, pathname, searchParams } = new URL(request.url ?? "", `http://${request.headers.host}`);
    const route = `${request.method} ${pathname}`;
    const answer = (status: number, body: object): void => void response.writeHead(status).end(JSON.stringify(body));
    const view = ({ by, body }: Comment, id: number): object =>
      kind === "github"
        ? { id, body, url: `${origin}${one}/${id}`, user: { login: by } }
        : { id, body, author: { username: by } };
    if (request.headers.authorization !== "Bearer comment-token") return answer(403, { message: "Forbidden" });
    if (route === "GET /api/v4/user") return answer(200, { username: bot });
    if (/^GET \/repos\/shops\/fleet\/commits\/\w{40}\/pulls$/.test(route))
      return answer(200, [{ comments_url: origin + list }]);
    if (/^GET \/api\/v4\/projects\/7\/repository\/commits\/\w{40}\/merge_requests$/.test(route))
      return answer(200, [{ iid: 1 }]);
    if (route === `GET ${list}`) {
      const [size, page] = [Number(searchParams.get("per_page")), Number(searchParams.get("page"))];
      return answer(200, comments.map(view).slice((page - 1) * size, page * size));
    }
    const id =
      route === `POST ${list}` ? comments.length : comments.findIndex((_, n) => route === `${edit} ${one}/${n}`);
    if (id === -1) return answer(404, { message: "Not Found" });
    comments[id] = { by: comments[id]?.by ?? bot, body: ((await json(request)) as Comment).body };
    return answer(200, view(comments[id], id));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
