import { createServer } from "node:http";
import { VERSION } from "../../../shared/version.ts";
import { hostAndPort } from "../../status/server.ts";

/**
 * Answers the probes of a new agent's Pod, which is ready when `message` returns null. The Service
 * of the site page may route people here too, so their browser is told to reload until the acting
 * agent answers. Returns a function that stops the server.
 */
export function serveTrialPage(
  { page }: { page: "none" | { listen: string } },
  message: () => string | null,
): () => void {
  if (page === "none") return () => {};
  const server = createServer((request, response) => {
    const problem = message();
    const isAlive = request.url === "/livez" || (request.url === "/readyz" && problem === null);
    const text = `Agent ${VERSION} waits for its turn: ${problem ?? "the old agent hands over soon"}`;
    response.writeHead(isAlive ? 200 : 503, {
      "content-type": "text/plain; charset=utf-8",
      "cache-control": "no-store",
      refresh: "1",
      connection: "close",
    });
    response.end(`${isAlive ? "ok" : text}\n`);
  });
  // If the server cannot listen, the probes fail, and the kubelet restarts the agent.
  server.on("error", () => {});
  server.listen(hostAndPort(page.listen));
  return () => {
    server.close();
    server.closeAllConnections();
  };
}
