import type { AppError } from "../../../shared/errors.ts";
import type { CliContext } from "../../context.ts";
import type { Charts } from "./charts.ts";
import type { OldFiles } from "./files.ts";
import type { GitSources } from "./git-sources.ts";
import type { Variables } from "./variables.ts";

/** Holds what all steps of one import share. */
export interface OldRepository {
  files: OldFiles;
  sources: GitSources;
  variables: Variables;
  charts: Charts;
  /** This is the folder that the user named, relative to the top of the repository. */
  entry: string;
  env: CliContext["env"];
  /** Lists what the import leaves out, if that belongs to no single application. */
  notes: AppError[];
}
