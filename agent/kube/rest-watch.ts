import type { JsonObject, KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { errorFromStatus, invalidAnswer } from "./classify-api-error.ts";
import type { WatchEvent } from "./kube.ts";
import { asJsonObject, asKubeObject, parseJsonObject } from "./rest-body.ts";

const NEWLINE = 0x0a;
const NONE = Buffer.alloc(0);

/** Splits a stream of chunks into lines. */
export class LineSplitter {
  private readonly maxLineBytes: number;
  private partialLine: Buffer[] = [];
  private bytes = 0;

  constructor(maxLineBytes: number) {
    this.maxLineBytes = maxLineBytes;
  }

  /** Returns the lines that `chunk` completes. Throws `server` for a line that is too long. */
  push(chunk: Buffer): string[] {
    const lines: string[] = [];
    let from = 0;
    for (let at = chunk.indexOf(NEWLINE); at !== -1; at = chunk.indexOf(NEWLINE, from)) {
      this.append(chunk.subarray(from, at));
      lines.push(Buffer.concat(this.partialLine).toString("utf8"));
      this.partialLine = [];
      this.bytes = 0;
      from = at + 1;
    }
    this.append(chunk.subarray(from));
    return lines;
  }

  get hasPartialLine(): boolean {
    return this.bytes > 0;
  }

  private append(part: Buffer): void {
    this.bytes += part.length;
    if (this.bytes > this.maxLineBytes) {
      this.partialLine = [NONE];
      throw invalidAnswer(`a watch event of more than ${this.maxLineBytes} bytes`, "");
    }
    if (part.length > 0) this.partialLine.push(part);
  }
}

/**
 * Parses one line of a watch. Throws the `KubeError` of an ERROR event, and returns undefined for
 * an unknown type of event.
 */
export function parseWatchEvent(line: string, where: string): WatchEvent | undefined {
  const event = parseJsonObject(line);
  const object = asJsonObject(event?.["object"]);
  if (event === undefined || object === undefined)
    throw invalidAnswer("a watch event that is not a JSON object", where);
  switch (event["type"]) {
    case "ADDED":
      return { type: "added", object: requireObject(object) };
    case "MODIFIED":
      return { type: "modified", object: requireObject(object) };
    case "DELETED":
      return { type: "deleted", object: requireObject(object) };
    case "BOOKMARK":
      return bookmark(object);
    case "ERROR":
      throw errorFromStatus(object, { status: typeof object["code"] === "number" ? object["code"] : 500 }, where);
    default:
      return undefined;
  }

  function requireObject(value: JsonObject): KubeObject {
    const kubeObject = asKubeObject(value);
    if (kubeObject === undefined) throw invalidAnswer("a watch event with an object without a name", where);
    return kubeObject;
  }

  function bookmark(value: JsonObject): WatchEvent {
    const resourceVersion = asJsonObject(value["metadata"])?.["resourceVersion"];
    if (typeof resourceVersion !== "string") throw invalidAnswer("a bookmark without a resource version", where);
    return { type: "bookmark", resourceVersion };
  }
}
