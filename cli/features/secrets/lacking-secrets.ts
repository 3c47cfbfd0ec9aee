import { usesSecret } from "../../checks/site-values.ts";
import { openRepository } from "../../git/repository.ts";
import { reaches, readDeclaredVersions } from "../../inspect/declared-versions.ts";
import { findVersion } from "../../inspect/versions.ts";
import { entriesFor, isOf, type SelectedSite, type ValuesFile, type Variable } from "./values-file.ts";

/**
 * Returns a function that lists the secret variables without which a new site would refuse the
 * version of a rollout that selects it. A site whose overlays remove the Secret needs no value.
 */
export async function lackingSecrets(folder: string, file: ValuesFile): Promise<(site: SelectedSite) => Variable[]> {
  const deployed = await Promise.all(
    (await readDeclaredVersions(folder))
      .filter(({ sites, secretVariables }) => sites !== undefined && secretVariables !== undefined)
      .map(async (declared) => ({
        declared,
        content: await findVersion(await openRepository(folder), declared.name, declared.version),
      })),
  );
  return (site) =>
    deployed
      .filter(({ declared }) => reaches(declared, site))
      .flatMap(({ declared: { name: bundle, secretVariables = [] }, content }) => {
        const given = entriesFor(file, site);
        const variables = secretVariables.map((name) => ({ bundle, name }));
        return variables.filter(
          (variable) => !given.some((entry) => isOf(entry, variable)) && usesSecret(content, site, variable.name),
        );
      });
}
