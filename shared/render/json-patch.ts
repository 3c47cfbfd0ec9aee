import { stringifySorted } from "../contract/documents/canonical-json.ts";
import { parseJsonPointer } from "../contract/documents/validate.ts";
import { AppError } from "../errors.ts";
import { isJsonObject, type Json, type JsonObject } from "../kubernetes/kube-object.ts";

/**
 * Limits how many values `copy` adds, because each copy of the document into itself doubles its
 * size.
 */
const MAX_COPIED_VALUES = 100_000;

/**
 * Applies a JSON patch (RFC 6902) to a copy of the target. Throws `patch` with the pointer of the
 * failed operation. `where` names the file, and `base` is the pointer to the operations in that
 * file.
 */
export function applyJsonPatch(target: Json, operations: readonly Json[], where: string, base = ""): Json {
  const patched = new PatchedDocument(target);
  for (const [index, operation] of operations.entries()) {
    try {
      patched.apply(operation);
    } catch (cause) {
      throw cause instanceof PatchProblem
        ? new AppError("patch", cause.message, { where: `${where} ${base}/${index}` })
        : cause;
    }
  }
  return patched.document;
}

class PatchProblem extends Error {}

class PatchedDocument {
  /**
   * Holds the document as a member, so that operations on the whole document need no code of their
   * own.
   */
  readonly #root: { document: Json };
  #copiedValues = 0;

  constructor(target: Json) {
    this.#root = { document: structuredClone(target) };
  }

  get document(): Json {
    return this.#root.document;
  }

  apply(operation: Json): void {
    if (!isJsonObject(operation)) throw new PatchProblem("an operation must be an object");
    const path = pathIn(operation, "path");
    switch (operation["op"]) {
      case "add":
        return this.#add(path, valueIn(operation));
      case "remove":
        if (path.length === 1) throw new PatchProblem("the whole object cannot be removed");
        this.#remove(path);
        return;
      case "replace": {
        const value = valueIn(operation);
        this.#remove(path);
        return this.#add(path, value);
      }
      case "move": {
        const from = pathIn(operation, "from");
        if (from.length < path.length && from.every((key, index) => key === path[index])) {
          throw new PatchProblem("a value cannot be moved into itself");
        }
        return this.#add(path, this.#remove(from));
      }
      case "copy": {
        const value = this.#get(pathIn(operation, "from"));
        this.#copiedValues += countValues(value, MAX_COPIED_VALUES - this.#copiedValues);
        if (this.#copiedValues <= MAX_COPIED_VALUES) return this.#add(path, value);
        throw new PatchProblem(`the patch copies more than ${MAX_COPIED_VALUES} values`);
      }
      case "test":
        if (stringifySorted(this.#get(path)) === stringifySorted(valueIn(operation))) return;
        throw new PatchProblem(`the test of ${String(operation["path"])} fails: it has another value`);
      default:
        throw new PatchProblem(`${JSON.stringify(operation["op"] ?? null)} is not an operation of a JSON patch`);
    }
  }

  #get(path: readonly string[]): Json {
    return path.reduce<Json>((container, key) => {
      const value = Array.isArray(container)
        ? container[listIndex(key, container.length - 1)]
        : isJsonObject(container) && Object.hasOwn(container, key)
          ? container[key]
          : undefined;
      if (value === undefined) throw new PatchProblem(`there is nothing at "${key}"`);
      return value;
    }, this.#root);
  }

  #add(path: readonly string[], value: Json): void {
    const container = this.#get(path.slice(0, -1));
    const key = path.at(-1) ?? "";
    const copy = structuredClone(value);
    if (Array.isArray(container)) {
      container.splice(key === "-" ? container.length : listIndex(key, container.length), 0, copy);
    } else if (isJsonObject(container)) {
      // An assignment to `__proto__` would not add a member.
      Object.defineProperty(container, key, { value: copy, enumerable: true, configurable: true, writable: true });
    } else throw new PatchProblem(`there is nothing at "${key}"`);
  }

  #remove(path: readonly string[]): Json {
    const value = this.#get(path);
    const container = this.#get(path.slice(0, -1));
    const key = path.at(-1) ?? "";
    if (Array.isArray(container)) container.splice(Number(key), 1);
    else if (isJsonObject(container)) delete container[key];
    return value;
  }
}

function listIndex(key: string, last: number): number {
  if (!/^(?:0|[1-9]\d{0,8})$/.test(key)) throw new PatchProblem(`"${key}" is not an index of a list`);
  if (Number(key) > last) throw new PatchProblem(`the list has no index ${key}`);
  return Number(key);
}

/** Parses an operation's JSON pointer (RFC 6901) into a path that starts at `#root`. */
function pathIn(operation: JsonObject, member: "path" | "from"): string[] {
  const pointer = Object.hasOwn(operation, member) ? operation[member] : undefined;
  if (typeof pointer !== "string") throw missingMember(operation, member);
  if (/^(?:\/|$)/.test(pointer) && !/~(?![01])/.test(pointer)) return ["document", ...parseJsonPointer(pointer)];
  throw new PatchProblem(`"${pointer}" is not a JSON pointer`);
}

function valueIn(operation: JsonObject): Json {
  const value = Object.hasOwn(operation, "value") ? operation["value"] : undefined;
  if (value === undefined) throw missingMember(operation, "value");
  return value;
}

function missingMember(operation: JsonObject, member: string): PatchProblem {
  return new PatchProblem(`the operation ${String(operation["op"])} needs ${member}`);
}

/** Stops counting above the limit. */
function countValues(value: Json, limit: number): number {
  let count = 1;
  if (typeof value !== "object" || value === null) return count;
  for (const item of Object.values(value)) {
    if (count > limit) break;
    count += countValues(item, limit - count);
  }
  return count;
}
