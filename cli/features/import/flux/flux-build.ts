/**
 * This file lets the user's `flux build` render a Kustomization. The import's own rendering knows
 * where the variables are, but it only counts where it gives the same objects as Flux.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { equalJson } from "../../../../shared/contract/documents/canonical-json.ts";
import { AppError } from "../../../../shared/errors.ts";
import { formatRef, isSecret, type KubeObject, objectAt, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { findTool, runTool } from "../../../build/content/run-tool.ts";
import type { OldObject } from "../application.ts";
import { attempt, Gap, gap } from "../findings.ts";
import { entriesOf, GENERATED_HASH, unsealObject, withStringData } from "../old/encrypted.ts";
import { type OldFiles, parseObjects } from "../old/files.ts";
import type { OldRepository } from "../old/repository.ts";
import { FLUX_NAMESPACE } from "./cluster.ts";

export interface FluxBuild {
  from: OldObject;
  folder: string;
  /** Flux gets only these files, which have passed the limits. */
  inputs: ReadonlySet<string>;
  /** This is null if the values of some variables are unknown. */
  substitute: Record<string, string> | null;
}

const SUBJECT = "what `flux build` renders";
const NO_FLUX = new AppError("config", "there is no `flux`, so the import has only imitated Flux", {
  where: "PATH",
  fix: "install the version that your clusters run (https://fluxcd.io/flux/installation), and import again",
});
/** Flux adds these labels and this annotation itself. */
const OWN_MARKS = /^(?:kustomize\.toolkit\.fluxcd\.io\/name(?:space)?|config\.kubernetes\.io\/origin)$/;
const MASK = "**SOPS**";

/** Returns the objects as Flux renders them. If it cannot, returns `imitated`, and adds a note. */
export async function withFluxBuild(
  old: OldRepository,
  build: FluxBuild,
  imitated: OldObject[],
  notes: AppError[],
): Promise<OldObject[]> {
  const flux = await findTool(["flux"]);
  if (flux === null) notes.push(new Gap(SUBJECT, NO_FLUX));
  else if (build.substitute === null) {
    notes.push(gap(SUBJECT, build.from, "`flux build` needs variables that only the clusters may have"));
  } else {
    const problems: AppError[] = [];
    const work = async () => preferFlux(old, build.from, await run(flux, old.files, build), imitated, notes);
    const objects = await attempt({ problems, notes }, work);
    if (objects !== null) return objects;
    for (const { message } of problems)
      notes.push(gap(SUBJECT, build.from, message.replaceAll(/[^\s']*\/flux-\w+\/source\//g, "")));
  }
  return imitated;
}

/** Flux changes the files while it builds, so it gets a copy of its own. */
async function run(flux: string, files: OldFiles, { from, folder, inputs, substitute }: FluxBuild): Promise<string> {
  const home = mkdtempSync(join(files.home, "flux-"));
  try {
    mkdirSync(join(home, "source", folder), { recursive: true });
    for (const file of inputs) cpSync(files.original(file), join(home, "source", file));
    const spec = { ...objectAt(from.object, "spec"), postBuild: { substitute } };
    const metadata = { name: "import", namespace: FLUX_NAMESPACE };
    writeFileSync(join(home, "settings.json"), JSON.stringify({ ...from.object, metadata, spec }));
    const options = ["--dry-run", "--kustomization-file=settings.json", `--path=${join(home, "source", folder)}`];
    return (await runTool({ file: flux, args: ["build", "kustomization", metadata.name, ...options], home })).stdout;
  } finally {
    rmSync(home, { recursive: true, force: true });
  }
}

async function preferFlux(
  old: OldRepository,
  from: OldObject,
  output: string,
  imitated: readonly OldObject[],
  notes: AppError[],
): Promise<OldObject[]> {
  const unmatched = new Map(imitated.map((each) => [formatRef(refOf(each.object)), each]));
  const result = new Map<OldObject | string, OldObject>(imitated.map((each) => [each, each]));
  const disagree = (name: string, place: OldObject): Gap => {
    const message = `the import expected another ${name} than \`flux build\` renders, and has followed Flux, without variables`;
    return gap(`${name} in other versions of Flux`, place, message, "check that your `flux` has the clusters' version");
  };
  for (const printed of old.files.printed(withPlaintextNames(output, imitated, notes), "flux build")) {
    const name = formatRef(refOf(printed));
    const own = unmatched.get(name);
    unmatched.delete(name);
    if (own?.problems?.length) continue;
    const expected = own && old.variables.resolve(own.object);
    const object = await unsealObject(old, unmasked(withoutMarks(printed), expected), own ?? from);
    if (expected !== undefined && equalJson(comparable(expected), comparable(object))) continue;
    const { file, line } = own ?? from;
    result.set(own ?? name, {
      ...own,
      file,
      line,
      object,
      notes: [...(own?.notes ?? []), disagree(name, own ?? from)],
    });
  }
  for (const [name, own] of unmatched) {
    if (own.problems?.length) continue;
    result.delete(own);
    notes.push(disagree(name, own));
  }
  return [...result.values()];
}

/** The controller names a generated Secret after its plaintext, which `flux build` lacks. */
function withPlaintextNames(output: string, imitated: readonly OldObject[], notes: AppError[]): string {
  return imitated.reduce((text, each) => {
    const { name } = each.object.metadata;
    if (!isSecret(each.object) || !GENERATED_HASH.test(name) || text.includes(name)) return text;
    const title = name.replace(GENERATED_HASH, "");
    const printed = parseObjects(text, "flux build")
      .filter(isSecret)
      .map(refOf)
      .find((ref) => ref.namespace === refOf(each.object).namespace && ref.name.replace(GENERATED_HASH, "") === title);
    const message = "`flux build` decrypts nothing, so the import has computed the name of a generated Secret";
    notes.push(gap(`the name of the Secret ${title}`, each, message));
    return text.replaceAll(printed?.name ?? name, name);
  }, output);
}

/** Flux hides encrypted values. The import checks those separately, with the user's `sops`. */
function unmasked(object: KubeObject, expected: KubeObject | undefined): KubeObject {
  if (!isSecret(object)) return object;
  const masked = [...entriesOf(object)].filter(([, text]) => text.includes(MASK) || text === btoa(MASK));
  const entries = masked.map(([key]): [string, string] => {
    const text = expected && entriesOf(expected).get(key);
    if (text !== undefined) return [key, text];
    throw new AppError("unsupported", `\`flux build\` hides ${key} of the Secret ${object.metadata.name}`);
  });
  return withStringData(object, entries);
}

function withoutMarks(object: KubeObject): KubeObject {
  const { labels: _, annotations: __, ...metadata } = object.metadata;
  const kept = ["labels", "annotations"].flatMap((key) => {
    const entries = Object.entries(objectAt(object.metadata, key)).filter(([name]) => !OWN_MARKS.test(name));
    return entries.length === 0 ? [] : [[key, Object.fromEntries(entries)]];
  });
  return { ...object, metadata: { ...metadata, ...Object.fromEntries(kept) } };
}

function comparable(object: KubeObject): KubeObject {
  return withoutMarks(isSecret(object) ? withStringData(object, entriesOf(object)) : object);
}
