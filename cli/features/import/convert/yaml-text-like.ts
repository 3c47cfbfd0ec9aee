import { isMap, isNode, isSeq, type Pair, parseDocument } from "yaml";
import { parseJsonPointer } from "../../../../shared/contract/documents/validate.ts";
import { yamlText } from "../../../build/yaml-text.ts";
import type { Place } from "../application.ts";
import type { OldFiles } from "../old/files.ts";

/** Larger documents are generated ones, such as CRDs, and are slow to parse. */
const MODEL_MAX_LENGTH = 100_000;

/** Keeps the comments and the order of the keys that people gave the values in the old files. */
export function yamlTextLike(
  value: unknown,
  files: OldFiles,
  models: readonly (Place & { pointer?: string })[],
): string {
  return yamlText(value, ({ contents }) => {
    for (const { file, line, pointer = "" } of models.filter((each) => files.has(each.file)).toReversed()) {
      const text = String(files.bytes(file))
        .split(/\r?\n/)
        .slice(line - 1)
        .join("\n")
        .split(/^---.*\n/m)
        .find((each) => /^[^#\s]/m.test(each));
      if (text === undefined || text.length > MODEL_MAX_LENGTH || text.includes("ENC[")) continue;
      imitate(contents, parseDocument(text, { logLevel: "silent" }).getIn(parseJsonPointer(pointer), true));
    }
  });
}

function imitate(node: unknown, model: unknown): void {
  if (!isNode(node) || !isNode(model)) return;
  if (model.commentBefore) node.commentBefore = model.commentBefore;
  if (model.comment) node.comment = model.comment;
  if (isSeq(node) && isSeq(model)) node.items.forEach((item, index) => void imitate(item, model.items[index]));
  if (!isMap(node) || !isMap(model)) return;
  const positionOf = ({ key }: Pair): number =>
    [...model.items, { key }].findIndex((each) => String(each.key) === String(key));
  node.items.sort((a, b) => positionOf(a) - positionOf(b));
  for (const pair of node.items) {
    imitate(pair.key, model.items[positionOf(pair)]?.key);
    imitate(pair.value, model.items[positionOf(pair)]?.value);
  }
}
