import { Command } from "commander";
import { rolloutFile } from "../../../shared/contract/documents/rollout.ts";
import { ROLLOUT_AUTHORIZATION_NAMESPACE } from "../../../shared/contract/documents/rollout-authorization.ts";
import type { CliContext } from "../../context.ts";
import { editorSchema } from "../../sign/editor-schemas.ts";
import { signingKeys } from "../../sign/local-keys.ts";
import { readNewestRoots } from "../../sign/lost-documents.ts";
import { roleKeys } from "../../sign/sign-file.ts";
import { writeRolloutAuthorization } from "../../sign/write-rollout-authorization.ts";
import { type SigningOptions, signAndPrint, withSigningOptions } from "../signing.ts";

export function rolloutFileCommands(context: CliContext): Command {
  const command = new Command("rollout");
  const sign = command
    .command("sign <name>")
    .description("authorize rollouts/<name>.yaml as it is now, if the root has the role `move`; commit both files");
  withSigningOptions(sign).action(async (name: string, options: SigningOptions) => {
    const { newest } = await readNewestRoots(context.repo());
    const root = newest.document;
    const keys = roleKeys(root, root.roles.move);
    const { fleet } = root;
    await signingKeys(context, options, fleet, keys); // Without a key, write nothing.
    const file = await writeRolloutAuthorization(context.repo(), name, newest, context.journal);
    await signAndPrint(context, options, { fleet, files: [file], namespace: ROLLOUT_AUTHORIZATION_NAMESPACE, keys });
  });
  return command.addCommand(rolloutSchemaCommand(context));
}

function rolloutSchemaCommand(context: CliContext): Command {
  return new Command("schema")
    .description("print the JSON Schema of rollout files, for editors")
    .action(() => context.printData(rolloutJsonSchema()));
}

/** This is also the content of `docs/rollout.schema.json`. */
export function rolloutJsonSchema(): object {
  return editorSchema("rollout", rolloutFile);
}
