/**
 * A build renders each version as a first installation into an empty cluster. This file finds the
 * objects for which `helm upgrade` would render something else.
 */
import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { type Difference, differences } from "../../../shared/kubernetes/json-differences.ts";
import { isJob, isJsonObject, type Json, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { steadyDifferences, steadyForm, versionRemover, type WithoutVersions, workOf } from "../harm-details.ts";
import { type Harm, subjectOf } from "../harms.ts";
import { withField } from "./chart-trial.ts";
import { hasLookup, keepsOwnField, withAnsweredLookups } from "./helm-lookups.ts";
import { codeOf, mapActions } from "./helm-templates.ts";
import { isChecksum } from "./helm-variables.ts";
import type { ObjectFile } from "./manifests.ts";

type Files = readonly ObjectFile[];

/** Describes a chart with one list of values files. */
export interface UpgradeTrial {
  release: string;
  where: string;
  /** Holds the texts of the templates and the values files. */
  texts: readonly string[];
  /** Lists the versions of the chart, its dependencies and their applications. */
  versions: readonly string[];
  /** Returns the definition that `withAnsweredLookups` needs. */
  answers(): string;
  /** Renders with `--is-upgrade`, after `change` has rewritten the templates and the values. */
  render(change: (template: string) => string, definition?: string): Promise<Files>;
}

/** `helm template` has no option for the revision. This number can be found again in the output. */
const REVISION = "902104";
const NAMED_FIELDS = 3;

/** Needs one more run of Helm for a chart that may differ, and further runs only if it does. */
export async function upgradeHarms(ofInstall: Files, trial: UpgradeTrial): Promise<Harm[]> {
  // `tpl` can also run a file of the chart as a template.
  const asksRelease = trial.texts.some((text) => /\.(?:IsInstall|IsUpgrade|Revision)\b|\btpl\b.*\.Files/.test(text));
  const asksCluster = trial.texts.some(hasLookup);
  if (!asksRelease && !asksCluster) return [];
  const inEmptyCluster = () => attempt(trial.render(asUpgrade));
  const inCluster = () => attempt(trial.render((text) => withAnsweredLookups(asUpgrade(text)), trial.answers()));
  const whole = await (asksCluster ? inCluster() : inEmptyCluster());
  if (!(whole instanceof AppError) && changesBetween(ofInstall, whole).length === 0) return [];
  const ofUpgrade = asksRelease ? await inEmptyCluster() : ofInstall;
  const remove = versionRemover(
    [ofInstall, ofUpgrade].flatMap((files) => (files instanceof AppError ? [] : files.map(({ object }) => object))),
    trial.versions,
  );
  if (ofUpgrade instanceof AppError) {
    // Some charts refuse an upgrade unless they can look up a password.
    if (whole instanceof AppError) return [failedTrial("install-object", trial, ofUpgrade)];
    return changesBetween(ofInstall, whole).map((change) => lookupHarm(change, remove));
  }
  let changes = changesBetween(ofInstall, ofUpgrade);
  if (changes.length > 0) {
    const again = asksCluster ? await inEmptyCluster() : whole;
    if (!(again instanceof AppError)) changes = changesBetween(ofInstall, withoutRandom(ofUpgrade, again));
  }
  const harms = changes.map((change) => installHarm(change, remove));
  if (!asksCluster) return harms;
  if (whole instanceof AppError) return [...harms, failedTrial("cluster-lookup", trial, whole)];
  return [...harms, ...changesBetween(ofUpgrade, whole).map((change) => lookupHarm(change, remove))];
}

async function attempt(rendering: Promise<Files>): Promise<Files | AppError> {
  try {
    return withUsualRevision(await rendering);
  } catch (error) {
    if (error instanceof AppError) return error;
    if (error instanceof AggregateError && error.errors[0] instanceof AppError) return error.errors[0];
    throw error;
  }
}

/** `fail` only checks and renders nothing, so it must not keep the trial from seeing the rest. */
function asUpgrade(template: string): string {
  return mapActions(template, (action) => {
    const code = codeOf(action);
    return action.replaceAll(
      /(?<![\w.$)])(?:fail|(?:\$\w*)?(?:\.\w+)*\.Release\.Revision)\b/g,
      (word: string, index: number) => {
        if (!code.startsWith(word, index)) return word;
        return word === "fail" ? 'and ""' : `(int ${REVISION})`;
      },
    );
  });
}

/**
 * A chart writes the revision into names, labels and annotations so that a Job runs again or a Pod
 * restarts. A site sees to both by itself, so there the revision makes no difference.
 */
function withUsualRevision(files: Files): Files {
  const names = files.map(({ object }) => object.metadata.name).filter((name) => name.includes(REVISION));
  const change = (value: Json, revision: string): Json => {
    if (Array.isArray(value)) return value.map((item) => change(item, revision));
    if (isJsonObject(value)) {
      const entries = Object.entries(value).map(([key, item]) => [
        key,
        change(item, key === "metadata" ? "1" : revision),
      ]);
      return Object.fromEntries(entries);
    }
    if (typeof value !== "string") return value === Number(REVISION) ? Number(revision) : value;
    const named = names.reduce((text, name) => text.replaceAll(name, name.replaceAll(REVISION, "1")), value);
    return named.replaceAll(REVISION, revision);
  };
  return files.map((file) => {
    if (!Buffer.from(file.bytes).includes(REVISION)) return file;
    return { ...file, object: change(file.object, "2") as KubeObject };
  });
}

/** The name of a harm must be the same in each run, so it cannot depend on a random value. */
function withoutRandom(files: Files, again: Files): Files {
  return files.map((file, index) =>
    differences(file.object, again[index]?.object ?? file.object)
      .filter((difference) => !isChecksum(difference))
      .reduce((steady, { path }) => withField(steady, path, "random"), file),
  );
}

/** `first` or `later` is undefined if only the other rendering has the object. */
interface Change {
  file: ObjectFile;
  first: KubeObject | undefined;
  later: KubeObject | undefined;
  fields: Difference[];
}

function changesBetween(before: Files, after: Files): Change[] {
  const bySubject = (files: Files) => new Map(files.map((file) => [subjectOf(file.object), file]));
  const ofBefore = bySubject(before);
  const ofAfter = bySubject(after);
  return [...new Map([...ofAfter, ...ofBefore])].flatMap(([subject, file]) => {
    const first = ofBefore.get(subject)?.object;
    const later = ofAfter.get(subject)?.object;
    // A checksum only follows from a difference in another object.
    const fields = differences(first, later).filter(
      (field) => field.path.length === 0 || !(isChecksum(field) || keepsOwnField(file.object, field)),
    );
    return fields.length === 0 ? [] : [{ file, first, later, fields }];
  });
}

function installHarm(change: Change, remove: WithoutVersions): Harm {
  const { file, first, later } = change;
  const { object } = file;
  const runs = isJob(refOf(object));
  const title = `the ${object.kind} ${object.metadata.name}`;
  const again = runs ? "run it again with each version" : "get it with each version";
  let message = `the chart has ${title} only for an installation, but sites would ${again}`;
  if (first === undefined)
    message = `the chart has ${title} only for an upgrade, so no site would ${runs ? "run" : "get"} it`;
  else if (later !== undefined)
    message = `the chart has ${title} in this form only for an installation, but sites would ${again}. An upgrade changes ${fieldsOf(change)}`;
  const { metadata: _, ...content } = object;
  const whole = [
    first === undefined ? "upgrade" : "install",
    runs ? workOf(object, remove) : steadyForm(content, remove),
  ];
  return {
    kind: runs ? "install-job" : "install-object",
    subject: remove(subjectOf(object)),
    details: first === undefined || later === undefined ? whole : steadyDifferences(first, later, remove),
    message,
    fix: runs
      ? "disable it in the values; if you need its work, write a Job under content.manifests that can run again"
      : "choose one form in the values, or disable the object there and write it under content.manifests",
    where: file.where(""),
  };
}

/** The details have only the fields, because their values come from invented answers. */
function lookupHarm(change: Change, remove: WithoutVersions): Harm {
  const { file, first, later, fields } = change;
  const title = `the ${file.object.kind} ${file.object.metadata.name}`;
  let result = `each version would set ${fieldsOf(change)} of ${title} as in an empty cluster`;
  if (first === undefined) result = `no site would get ${title}`;
  if (later === undefined) result = `each version would apply ${title} as in an empty cluster`;
  const paths = fields.map(({ path }) => jsonPointer(path.filter((step) => typeof step === "string")));
  return {
    kind: "cluster-lookup",
    subject: remove(subjectOf(file.object)),
    details: [first !== undefined, later !== undefined, [...new Set(paths)]],
    message: `the chart reads the cluster with \`lookup\`, which finds nothing in a build, so ${result}`,
    fix: "give the chart that value in its values. If the application changes the value, disable the object there, and let the application create it",
    where: file.where(""),
  };
}

/** Values are not shown, because a pipeline posts the message and the object may be a Secret. */
function fieldsOf({ fields }: Change): string {
  return listFirst(
    fields.map(({ path }) => jsonPointer(path)),
    NAMED_FIELDS,
  );
}

function failedTrial(
  kind: "install-object" | "cluster-lookup",
  { release, where }: UpgradeTrial,
  error: AppError,
): Harm {
  const when = kind === "cluster-lookup" ? "if `lookup` finds an object" : "for an upgrade";
  const templates = error.message.match(/(?<=\/templates\/)[\w./-]+/g) ?? [];
  return {
    kind,
    subject: release,
    details: [...new Set(templates)],
    message: `the chart does something else ${when}, and sites would get what it renders for an installation into an empty cluster. The trial of that case has ended with this error: ${error.message}`,
    fix: "set what that template needs in the values",
    where,
  };
}
