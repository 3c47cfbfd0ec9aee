import { followFile } from "../../shared/files/follow-files.ts";
import { readTextFile } from "../../shared/files/read-text-file.ts";
import type { HubConfig } from "../config.ts";
import type { PeopleOptions } from "../http/options.ts";
import type { LoginConfig } from "../people/config.ts";
import { IdentityProvider } from "../people/identity-provider.ts";
import { Sessions } from "../people/sessions.ts";
import type { Store, StoredState, Writer } from "../store/store.ts";
import type { HubEnvironment } from "./environment.ts";

interface PeopleParts extends Pick<HubEnvironment, "clock" | "log"> {
  store: Store;
  writer: Pick<Writer, "commit">;
  stored: Pick<StoredState, "sessions">;
}

/** Sets up the sessions and the identity provider. Throws `config` if a file cannot be read. */
export function openPeople({ login }: Pick<HubConfig, "login">, parts: PeopleParts): PeopleOptions {
  const { store, writer, stored, clock, log } = parts;
  const groups = login.groups ?? [];
  const provider = login.provider === undefined ? null : openProvider(login.provider, clock);
  const sessions = new Sessions({ stored: stored.sessions, writer, store, provider, groups, clock, log });
  return { sessions, provider, groups, store };
}

function openProvider(config: NonNullable<LoginConfig["provider"]>, clock: HubEnvironment["clock"]): IdentityProvider {
  const { clientSecretFile, caFile, ...access } = config;
  return new IdentityProvider({
    ...access,
    ...(clientSecretFile !== undefined && {
      clientSecret: followFile(clientSecretFile, (file) =>
        readTextFile(file, "the secret of `login.provider` cannot be read").trim(),
      ),
    }),
    ...(caFile !== undefined && {
      ca: followFile(caFile, (file) => readTextFile(file, "the certificates of `login.provider` cannot be read")),
    }),
    proxy: process.env,
    clock,
  });
}
