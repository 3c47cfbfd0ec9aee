import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";

/** Listens on this machine until a browser delivers a code with `GET /CHALLENGE?code=CODE`. */
export class CodeListener {
  readonly port: number;
  readonly code: Promise<string>;
  private readonly server: Server;

  private constructor(server: Server, code: Promise<string>) {
    this.server = server;
    this.port = (server.address() as AddressInfo).port;
    this.code = code;
  }

  /** Other web pages can send requests here too, but they do not know the challenge. */
  static async start(challenge: string): Promise<CodeListener> {
    const { promise, resolve } = Promise.withResolvers<string>();
    const server = createServer((request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? "/", "http://127.0.0.1");
      const code = pathname === `/${challenge}` ? searchParams.get("code") : null;
      response.setHeader("content-type", "text/plain; charset=utf-8");
      if (code === null) return response.writeHead(404).end("there is nothing here\n");
      return response.end("Return to the terminal. You can close this page.\n", () => resolve(code));
    });
    await new Promise<void>((listening, fail) => server.on("error", fail).listen(0, "127.0.0.1", listening));
    return new CodeListener(server, promise);
  }

  stop(): void {
    this.server.close();
    this.server.closeAllConnections();
  }
}
