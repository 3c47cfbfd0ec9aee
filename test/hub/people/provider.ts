import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { type Configuration, Provider } from "oidc-provider";
import { type MockInstance, vi } from "vitest";

/** What the provider says about a person. */
export type Account = Record<string, unknown>;

/** A real OpenID provider on loopback. People sign in there with their name, without a password. */
export class TestProvider {
  readonly accounts = new Map<string, Account>();
  readonly issuer: string;
  /** Answers a request in place of the provider, with a status and an error of OAuth. */
  refuse: (request: IncomingMessage) => readonly [number, string] | null = () => null;
  private readonly server: Server;
  private readonly silenced: MockInstance[] = [];

  private constructor(server: Server, issuer: string) {
    this.server = server;
    this.issuer = issuer;
  }

  /** `callback`: the address of the hub to which it sends browsers back. */
  static async start(callback: string, port = 0, more: Configuration = {}): Promise<TestProvider> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
    const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const test = new TestProvider(server, issuer);
    // It warns that it is no provider for production.
    for (const level of ["info", "warn"] as const) test.silenced.push(vi.spyOn(console, level).mockReturnValue());
    const provider = new Provider(issuer, {
      clients: [
        {
          client_id: "skerry",
          client_secret: "a-client-secret",
          redirect_uris: [callback],
          grant_types: ["authorization_code", "refresh_token"],
        },
      ],
      features: { revocation: { enabled: true } },
      claims: { openid: ["sub"], email: ["email", "email_verified"], profile: ["preferred_username", "groups"] },
      findAccount: (_context, id) => {
        const account = test.accounts.get(id);
        return account && { accountId: id, claims: () => ({ sub: id, ...account }) };
      },
      issueRefreshToken: async () => true,
      cookies: { keys: ["a-cookie-key"] },
      ...more,
    });
    const serve = provider.callback();
    server.on("request", (request, response) => {
      const [status, error] = test.refuse(request) ?? [];
      if (status === undefined) void serve(request, response);
      else response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify({ error }));
    });
    return test;
  }

  async stop(): Promise<void> {
    for (const spy of this.silenced) spy.mockRestore();
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }
}
