import { EVENT_ID, type Event, getScalarValue, SCALAR_STYLE } from "js-yaml";
import { jsonPointer } from "../contract/documents/validate.ts";
import { AppError } from "../errors.ts";
import { hasNoBreakSpace, NO_BREAK_SPACE } from "./no-break-space.ts";
import { Anchors } from "./yaml-alias.ts";
import { asKubectl, asYaml12, describeValue, keyText, type ScalarValue } from "./yaml-scalar.ts";

/** One document of a YAML file. */
export interface YamlDocument {
  value: unknown;
  /**
   * Returns the line of a JSON pointer, counted from 1. If the pointer leads to nothing, the line
   * of its nearest parent is returned.
   */
  lineOf(pointer: string): number;
  /** Returns how the string at a JSON pointer is quoted, if the string contains `${`. */
  quotingOf(pointer: string): Quoting | undefined;
}

/**
 * `quoted` means between quotes or in a block scalar. `tagged` means the same, but after `!!str`.
 */
export type Quoting = "quoted" | "tagged";

/** Text that kubectl and YAML 1.2 read differently. */
export interface YamlWarning {
  /** The location, as `file:line`. */
  where: string;
  text: string;
  asKubectl: string;
  asYaml12: string;
}

type Scalar = Extract<Event, { type: typeof EVENT_ID.SCALAR }>;
type Alias = Extract<Event, { type: typeof EVENT_ID.ALIAS }>;
type Node = Exclude<Event, { type: typeof EVENT_ID.DOCUMENT } | { type: typeof EVENT_ID.POP }>;

/** `strict` refuses ambiguous text; `kubectl` reads it as kubectl does, with a warning. */
export type YamlDialect = "strict" | "kubectl";

const QUOTE_FIX = "quote it, or write the value that you mean";

/** Builds the documents of a file from the events of the YAML parser. */
export class YamlReader {
  readonly warnings: YamlWarning[] = [];
  readonly #text: string;
  readonly #file: string;
  readonly #events: readonly Event[];
  readonly #dialect: YamlDialect;
  readonly #lineEnds: readonly number[];
  readonly #anchors = new Anchors();
  /** The index of the next event. */
  #at = 0;
  /** Where each value of the current document starts, by JSON pointer. */
  #offsets = new Map<string, number>();
  #quoted = new Map<string, Quoting>();

  constructor(text: string, file: string, events: readonly Event[], dialect: YamlDialect) {
    this.#text = text;
    this.#file = file;
    this.#events = events;
    this.#dialect = dialect;
    this.#lineEnds = [...text.matchAll(/\n/g)].map(({ index }) => index);
  }

  nextDocument(): YamlDocument | undefined {
    const isFirst = this.#at === 0;
    const start = this.#next();
    if (start === undefined) return undefined;
    const offsets = new Map<string, number>();
    const quoted = new Map<string, Quoting>();
    this.#offsets = offsets;
    this.#quoted = quoted;
    this.#anchors.nextDocument();
    if (start.type === EVENT_ID.DOCUMENT && this.#dialect === "kubectl") {
      const offset = startOf(this.#peek());
      if (start.directives.length > 0) throw this.#error("unsupported", "YAML directives are not supported", offset);
      if (!isFirst && !start.explicitStart) {
        throw this.#error("malformed", "kubectl ignores everything after `...`", offset, "start it with a line `---`");
      }
    }
    const value = this.#peek()?.type === EVENT_ID.POP ? null : this.#node("");
    this.#next();
    return {
      value,
      lineOf: (pointer) => this.#line(nearestOffset(offsets, pointer)),
      quotingOf: (pointer) => quoted.get(pointer),
    };
  }

  #node(pointer: string): unknown {
    const event = this.#nextNode();
    const offset = startOf(event);
    // For an entry of a mapping, the key's offset is kept, because people look for the entry there.
    if (!this.#offsets.has(pointer)) this.#offsets.set(pointer, offset);
    if (event.type !== EVENT_ID.ALIAS && event.anchorStart === -1) return this.#content(event, pointer);
    if (this.#dialect === "strict") {
      throw this.#error("unsupported", "anchors and aliases are not supported", offset, "write the value out");
    }
    const name = this.#text.slice(event.anchorStart, event.anchorEnd);
    if (event.type === EVENT_ID.ALIAS) {
      const depth = pointer.split("/").length - 1;
      return this.#anchors.copy(name, depth, this.#where(offset));
    }
    this.#anchors.begin(name);
    const value = this.#content(event, pointer);
    this.#anchors.end(name, value);
    return value;
  }

  #content(event: Exclude<Node, Alias>, pointer: string): unknown {
    if (event.type === EVENT_ID.SCALAR) {
      const value = this.#scalar(event);
      if (event.style !== SCALAR_STYLE.PLAIN && String(value).includes("${")) {
        this.#quoted.set(pointer, event.tagStart === -1 ? "quoted" : "tagged");
      }
      return value;
    }
    if (event.tagStart !== -1) throw this.#tagError(event);
    return event.type === EVENT_ID.SEQUENCE ? this.#sequence(pointer) : this.#mapping(pointer);
  }

  #sequence(pointer: string): unknown[] {
    const items: unknown[] = [];
    while (this.#peek()?.type !== EVENT_ID.POP) items.push(this.#node(`${pointer}/${items.length}`));
    this.#next();
    return items;
  }

  #mapping(pointer: string): Record<string, unknown> {
    const entries: Record<string, unknown> = {};
    const keyOffsets = new Map<string, number>();
    while (this.#peek()?.type !== EVENT_ID.POP) {
      const event = this.#nextNode();
      const offset = startOf(event);
      const isMerge = this.#isMergeKey(event);
      const key = isMerge ? "<<" : this.#key(event);
      const first = keyOffsets.get(key);
      if (first !== undefined) {
        throw this.#error("malformed", `duplicate key "${key}": it is already on line ${this.#line(first)}`, offset);
      }
      keyOffsets.set(key, offset);
      if (!isMerge) {
        const inner = pointer + jsonPointer([key]);
        this.#offsets.set(inner, offset);
        entries[key] = this.#node(inner);
        continue;
      }
      for (const [name, value] of this.#mergedEntries(pointer, offset)) {
        const replaced = keyOffsets.get(name);
        if (replaced !== undefined) {
          const message = `kubectl takes "${name}" from this merge, and ignores line ${this.#line(replaced)}`;
          throw this.#error("malformed", message, offset, "put the merge first");
        }
        this.#offsets.set(pointer + jsonPointer([name]), offset);
        entries[name] = value;
      }
    }
    this.#next();
    return entries;
  }

  #isMergeKey(event: Node): boolean {
    return (
      event.type === EVENT_ID.SCALAR &&
      event.style === SCALAR_STYLE.PLAIN &&
      event.tagStart === -1 &&
      getScalarValue(this.#text, event) === "<<"
    );
  }

  /** Returns the entries that `<<` adds to a mapping. A later entry replaces an earlier entry. */
  #mergedEntries(pointer: string, offset: number): [string, unknown][] {
    if (this.#dialect === "strict") {
      throw this.#error("malformed", "`<<` merges mappings in YAML 1.1 and is text in YAML 1.2", offset, QUOTE_FIX);
    }
    this.#warn("<<", "a merge of mappings", 'the key "<<"', offset);
    const value = this.#node(`${pointer}/<<`);
    // In a list, the first mapping has precedence.
    const mappings = Array.isArray(value) ? value.toReversed() : [value];
    return mappings.flatMap((mapping) => {
      if (typeof mapping === "object" && mapping !== null && !Array.isArray(mapping)) return Object.entries(mapping);
      throw this.#error("malformed", "`<<` needs a mapping or a list of mappings", offset, QUOTE_FIX);
    });
  }

  #key(event: Node): string {
    const offset = startOf(event);
    const notText = () => this.#error("malformed", "a key must be text", offset, "quote it");
    if (event.type !== EVENT_ID.SCALAR || event.anchorStart !== -1) throw notText();
    const text = getScalarValue(this.#text, event);
    const isPlain = event.style === SCALAR_STYLE.PLAIN && event.tagStart === -1;
    const value = isPlain && this.#dialect === "kubectl" ? asKubectl(text) : this.#scalar(event);
    const key = this.#dialect === "kubectl" ? keyText(text, value) : value;
    if (typeof key !== "string" || key === "__proto__") throw notText();
    const yaml12 = String(asYaml12(text));
    if (isPlain && key !== yaml12) this.#warn(text, `the key "${key}"`, `the key "${yaml12}"`, offset);
    return key;
  }

  #scalar(event: Scalar): ScalarValue {
    const text = getScalarValue(this.#text, event);
    const offset = startOf(event);
    if (event.tagStart !== -1) {
      const tag = this.#text.slice(event.tagStart, event.tagEnd);
      if (this.#dialect === "kubectl" && (tag === "!" || tag === "!!str")) return text;
      throw this.#tagError(event);
    }
    if (event.style !== SCALAR_STYLE.PLAIN) return text;
    if (this.#dialect === "strict" && hasNoBreakSpace(text)) {
      throw this.#error("malformed", NO_BREAK_SPACE.message, offset, NO_BREAK_SPACE.fix);
    }
    const value = asKubectl(text);
    const yaml12 = asYaml12(text);
    if (!Object.is(value, yaml12)) {
      if (this.#dialect === "strict") {
        const message = `\`${text}\` is ${describeValue(value)} in YAML 1.1 and ${describeValue(yaml12)} in YAML 1.2`;
        throw this.#error("malformed", message, offset, QUOTE_FIX);
      }
      this.#warn(text, describeValue(value), describeValue(yaml12), offset);
    }
    if (typeof value === "number" && !survivesJson(value, text)) {
      const details = { where: this.#where(offset), fix: QUOTE_FIX, subcode: "quotes-input" } as const;
      throw new AppError("malformed", `JSON cannot hold the number \`${text}\` exactly`, details);
    }
    return value;
  }

  #tagError(event: { tagStart: number }): AppError {
    const message = this.#dialect === "strict" ? "tags are not supported" : "tags other than !!str are not supported";
    return this.#error("unsupported", message, event.tagStart, "leave the tag out");
  }

  #warn(text: string, kubectl: string, yaml12: string, offset: number): void {
    this.warnings.push({ where: this.#where(offset), text, asKubectl: kubectl, asYaml12: yaml12 });
  }

  #error(code: "malformed" | "unsupported", message: string, offset: number, fix?: string): AppError {
    return new AppError(code, message, { where: this.#where(offset), fix });
  }

  #where(offset: number): string {
    return `${this.#file}:${this.#line(offset)}`;
  }

  #line(offset: number): number {
    let low = 0;
    let high = this.#lineEnds.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#lineEnds[middle] ?? 0) < offset) low = middle + 1;
      else high = middle;
    }
    return low + 1;
  }

  #peek(): Event | undefined {
    return this.#events[this.#at];
  }

  #next(): Event | undefined {
    return this.#events[this.#at++];
  }

  #nextNode(): Node {
    const event = this.#next();
    if (event !== undefined && event.type !== EVENT_ID.DOCUMENT && event.type !== EVENT_ID.POP) return event;
    throw new AppError("internal", "the YAML parser's events are not balanced", { where: this.#file });
  }
}

/**
 * From 2^53 on, JSON holds only some integers exactly. Floats are accepted, because kubectl rounds
 * them too.
 */
function survivesJson(value: number, text: string): boolean {
  if (!Number.isInteger(value)) return Number.isFinite(value);
  return Number.isSafeInteger(value) || String(value) === text || /^[^x]*[.e]/i.test(text);
}

function startOf(event: Event | undefined): number {
  if (event?.type === EVENT_ID.SCALAR) return event.valueStart;
  if (event?.type === EVENT_ID.ALIAS) return event.anchorStart;
  return event?.type === EVENT_ID.MAPPING || event?.type === EVENT_ID.SEQUENCE ? event.start : 0;
}

function nearestOffset(offsets: ReadonlyMap<string, number>, pointer: string): number {
  const offset = offsets.get(pointer);
  if (offset !== undefined || pointer === "") return offset ?? 0;
  return nearestOffset(offsets, pointer.slice(0, pointer.lastIndexOf("/")));
}
