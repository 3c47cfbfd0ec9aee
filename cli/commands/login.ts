import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { hostname } from "node:os";
import { Command } from "commander";
import type { LoginRequest } from "../../shared/contract/api/login.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { withTimeout } from "../../shared/process/with-timeout.ts";
import type { CliContext } from "../context.ts";
import { HubClient, type HubOptions } from "../hub-client.ts";
import { CodeListener } from "../login/code-listener.ts";
import { sessionFile } from "../login/credentials.ts";
import { hasBrowser, openBrowser } from "../login/open-browser.ts";
import { readTextOrEmpty, writeWhole } from "../sign/signed-files.ts";
import { withHubAddress } from "./options.ts";

const WAIT_MS = 600_000;

export function loginCommand(context: CliContext): Command {
  const command = new Command("login").description(
    "sign in to the hub with a browser; on a machine without one, with a code that a browser elsewhere shows",
  );
  return withHubAddress(command).action(async (options: HubOptions) => {
    const client = new HubClient(withoutToken(context), options);
    try {
      const { url } = await client.address();
      const file = fileFor(url, context);
      const verifier = randomBytes(32).toString("base64url");
      const machine =
        hostname()
          .replaceAll(/[^\w.-]/g, "-")
          .slice(0, 64) || "unknown";
      const code = await askForCode(context, client, { challenge: sha256Hex(verifier), machine });
      const { secret, name } = await client.startSession({ code, verifier });
      await writeWhole(file, `${secret}\n`, 0o600);
      context.print(`signed in to ${url} as ${name}`);
      const named = ["SKERRY_TOKEN_FILE", "SKERRY_TOKEN"].filter((variable) => context.env[variable]);
      context.printNotes(
        "warning",
        named.map((variable) => `${variable} is set, and counts before this session`),
      );
    } finally {
      await client.close();
    }
  });
}

export function logoutCommand(context: CliContext): Command {
  const command = new Command("logout").description("end the session of `skerry login`");
  return withHubAddress(command).action(async (options: HubOptions) => {
    const client = new HubClient(withoutToken(context), options);
    try {
      const { url } = await client.address();
      const file = fileFor(url, context);
      if ((await readTextOrEmpty(file)) === "") return context.print(`you are not signed in to ${url}`);
      // The file is removed even if the hub cannot be reached, because the session is useless
      // without it.
      await client.endSession().finally(() => rm(file, { force: true }));
      context.print(`signed out of ${url}`);
    } finally {
      await client.close();
    }
  });
}

/** Ignores any token in the environment, so that the command acts on the session. */
function withoutToken({ env, ...context }: CliContext): CliContext {
  return { ...context, env: { ...env, SKERRY_TOKEN: undefined, SKERRY_TOKEN_FILE: undefined } };
}

function fileFor(url: string, { env }: CliContext): string {
  const file = sessionFile(url, env);
  if (file !== null) return file;
  throw new AppError("usage", "there is no folder for the session", { fix: "set HOME or XDG_CONFIG_HOME" });
}

type Asked = Pick<LoginRequest, "challenge" | "machine">;

async function askForCode(context: CliContext, client: HubClient, asked: Asked): Promise<string> {
  const code = hasBrowser(context.env) ? await codeFromBrowser(context, client, asked) : null;
  return code ?? typedCode(context, client, asked);
}

/** Returns null if no browser opens. */
async function codeFromBrowser(context: CliContext, client: HubClient, asked: Asked): Promise<string | null> {
  const listener = await CodeListener.start(asked.challenge);
  const whenLate = (): never => {
    const fix = "run `skerry login` again";
    throw new AppError("usage", "no answer came from the browser within 10 minutes", { fix });
  };
  try {
    const page = await client.loginPage({ ...asked, port: String(listener.port) });
    context.print(`sign in with the browser of this machine: ${page}`);
    const failure = openBrowser(page, context.env).then(() => null);
    return await withTimeout(Promise.race([listener.code, failure]), { clock: systemClock, ms: WAIT_MS, whenLate });
  } finally {
    listener.stop();
  }
}

async function typedCode(context: CliContext, client: HubClient, asked: Asked): Promise<string> {
  context.print(`open this page in any browser, and sign in there: ${await client.loginPage(asked)}`);
  const code = await context.readLine?.("Code that the page shows: ");
  if (code?.trim()) return code.trim().toLowerCase();
  throw new AppError("usage", "no code was typed", { fix: "run `skerry login` again in a terminal" });
}
