import { randomBytes } from "node:crypto";
import { Command } from "commander";
import { formatSelector } from "../../shared/contract/documents/format-selector.ts";
import { parseDuration } from "../../shared/contract/documents/parse-duration.ts";
import { parseSelector } from "../../shared/contract/documents/parse-selector.ts";
import { bundlePattern, dnsLabel, formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { describeLimits } from "../../shared/grants/grant.ts";
import { type OutputOption, outputOption, printAnswer } from "../../shared/output/option.ts";
import { USER_ROLES, type UserRole } from "../../shared/user-roles.ts";
import { notice } from "../store/notice.ts";
import type { Person, Store } from "../store/store.ts";
import { commandEntry } from "./command-entry.ts";

interface CreateOptions {
  config: string;
  name: string;
  role: string;
  email: readonly string[];
  bundles?: string;
  sites?: string;
  for?: string;
}

/** Opens the store, which a running hub may be using too. */
type OpenStore = (configFile: string) => Store | Promise<Store>;

/** Adds `skerry-hub token create|ls|revoke`, which manage personal tokens in the hub's store. */
export function tokenCommand(program: Command, open: OpenStore): Command {
  const command = program.command("token").description("manage personal tokens for the hub's API");
  const config = ["--config <file>", "the configuration file (YAML)"] as const;
  command
    .command("create")
    .description("create a token for a person, and show it once")
    .requiredOption(...config)
    .requiredOption("--name <name>", "name of the person, in lower-case letters, digits and hyphens; events show it")
    .requiredOption("--role <role>", `${USER_ROLES.join(", ")}; separate several with commas`)
    .option(
      "--email <address>",
      "author address of their commits; can be repeated",
      (text: string, all: string[]) => [...all, text],
      [],
    )
    .option("--bundles <patterns>", "only for these bundles, as in pos*; separate several with commas")
    .option("--sites <selector>", "only at sites with these labels, as in team=north")
    .option("--timeout, --for <duration>", "the token ends after this time, such as 90d (default: never)")
    .action(async (options: CreateOptions) => {
      const token = `skerry_${randomBytes(32).toString("base64url")}`;
      const now = Date.now();
      const limits = {
        ...(options.bundles !== undefined && { bundles: parseBundles(options.bundles) }),
        ...(options.sites !== undefined && { sites: parseSelector(options.sites) }),
      };
      const person = {
        name: parseName(options.name),
        hash: sha256Hex(token),
        roles: parseRoles(options.role),
        ...limits,
        emails: options.email.map((address) => address.trim().toLowerCase()),
        createdAt: now,
        ...(options.for !== undefined && { until: now + parseDuration(options.for) }),
      };
      const message = `token created for ${person.name}, ${[person.roles.join(" and "), ...describeLimits(limits)].join(", ")}`;
      const end = person.until === undefined ? {} : { until: formatTimestamp(person.until) };
      const after = { roles: person.roles, limits: describeLimits(limits), ...end };
      const entry = commandEntry(now, { action: "create-token", target: `token ${person.name}`, before: null, after });
      await withStore(open(options.config), (store) => store.createToken(person, notice(now, "run", message), [entry]));
      process.stdout.write(`${token}\n`);
      process.stderr.write(`${message}; it is not shown again, because only its hash is stored\n`);
    });
  command
    .command("ls")
    .description("list people who have a token, with its last use and its end")
    .requiredOption(...config)
    .addOption(outputOption())
    .action(async (options: OutputOption & { config: string }) => {
      const people = await withStore(open(options.config), (store) => store.listPeople());
      await printAnswer(options, people.map(tokenData), () => people.map(tokenLine));
    });
  command
    .command("revoke")
    .description("revoke a person's token immediately")
    .argument("<name>")
    .requiredOption(...config)
    .action(async (name: string, options: { config: string }) => {
      const message = `token of ${name} revoked`;
      const now = Date.now();
      const entry = commandEntry(now, { action: "revoke-token", target: `token ${name}`, before: null, after: null });
      const hadToken = await withStore(open(options.config), (store) =>
        store.revokeToken(name, notice(now, "run", message), [entry]),
      );
      if (!hadToken) throw new AppError("not-found", `${name} has no token`);
      process.stdout.write(`${message}\n`);
    });
  return command;
}

/** The hash of the token is left out. */
function tokenData({ name, roles, bundles, sites, emails, createdAt, until, usedAt }: Person): object {
  return {
    name,
    roles,
    bundles: bundles ?? null,
    sites: sites === undefined ? null : formatSelector(sites),
    emails,
    createdAt: formatTimestamp(createdAt),
    until: until === undefined ? null : formatTimestamp(until),
    usedAt: usedAt === undefined ? null : formatTimestamp(usedAt),
  };
}

function tokenLine({ name, roles, bundles, sites, emails, createdAt, until, usedAt }: Person): string {
  const limits = describeLimits({ bundles, sites });
  const times = [
    ...(usedAt === undefined ? [] : [`last used ${formatTimestamp(usedAt)}`]),
    ...(until === undefined ? [] : [`${until > Date.now() ? "ends" : "ended"} ${formatTimestamp(until)}`]),
  ];
  return [name, roles.join(","), formatTimestamp(createdAt), ...limits, ...emails, ...times].join("  ");
}

async function withStore<T>(opening: Store | Promise<Store>, work: (store: Store) => Promise<T>): Promise<T> {
  const store = await opening;
  try {
    return await work(store);
  } finally {
    await store.close();
  }
}

function parseName(text: string): string {
  const parsed = dnsLabel.safeParse(text);
  if (parsed.success) return parsed.data;
  throw new AppError("usage", `--name ${text} is not valid`, { fix: "use lower-case letters, digits and hyphens" });
}

function parseBundles(text: string): string[] {
  return text.split(",").map((pattern) => {
    const parsed = bundlePattern.safeParse(pattern.trim());
    if (parsed.success) return parsed.data;
    throw new AppError("usage", `--bundles ${pattern} is not valid`, {
      fix: "use bundle names, or a prefix as in pos*",
    });
  });
}

function parseRoles(text: string): UserRole[] {
  return text.split(",").map((name) => {
    const role = USER_ROLES.find((known) => known === name.trim());
    if (role !== undefined) return role;
    throw new AppError("usage", `--role ${name} is not a role`, { fix: `use ${USER_ROLES.join(", ")}` });
  });
}
