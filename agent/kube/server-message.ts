import { isJsonObject, type Json, type KubeObject } from "../../shared/kubernetes/kube-object.ts";

const MAX_LENGTH = 2_000;
/** Shorter values, such as `80`, are not secrets, and may be part of other words. */
const MIN_SECRET_LENGTH = 4;

/** These texts replace the server's messages about a Secret, which can quote its values. */
const SECRET_MESSAGES: Readonly<Record<string, string>> = {
  FieldValueRequired: "is required",
  FieldValueForbidden: "may not be set or changed",
  FieldValueDuplicate: "is a duplicate",
  FieldValueNotSupported: "has a value that is not supported",
  FieldValueTooLong: "is too long",
  FieldValueTooMany: "has too many entries",
};

interface ServerError {
  message: string;
  causes: readonly { reason: string; message: string; field: string }[];
}

/**
 * Quotes the API server without values that may be secret. The quote has each cause with its field,
 * or the whole message if there are no causes. It leaves out quoted objects and the values of the
 * environment variables in `sent`, and never quotes a message about a Secret. `where` names the
 * object of the request.
 */
export function redactedServerMessage(
  { message, causes }: ServerError,
  where: string,
  sent: KubeObject | undefined,
): string {
  const hasField = ({ field }: ServerError["causes"][number]) => /\w/.test(field);
  if (/^v1 Secret\b/.test(where)) {
    return joinUnique(
      causes.filter(hasField).map(({ field, reason }) => `${field}: ${SECRET_MESSAGES[reason] ?? "is not valid"}`),
    );
  }
  const texts = causes
    .map((cause) => (hasField(cause) ? `${cause.field}: ${cause.message}` : cause.message))
    .filter((text) => text !== "");
  const whole = joinUnique((texts.length > 0 ? texts : [message]).map(withoutObjects));
  const clean = environmentValues(sent).reduce((text, value) => text.replaceAll(value, "(value left out)"), whole);
  return clean.length <= MAX_LENGTH ? clean : `${clean.slice(0, MAX_LENGTH).toWellFormed()}...`;
}

function joinUnique(texts: readonly string[]): string {
  return [...new Set(texts)].join("; ");
}

/** Kubernetes may quote the refused object, or its diff against the live object. */
function withoutObjects(text: string): string {
  return text
    .replace(/\n@@ [^]*$/, "")
    .replace(/Invalid value: \{[^]*\}: /, "")
    .replaceAll(/\s+/g, " ")
    .trim();
}

/** The longest values come first, because a short value may be part of a longer one. */
function environmentValues(object: KubeObject | undefined): string[] {
  const values = new Set<string>();
  const visit = (node: Json | KubeObject | undefined, isEnvironment: boolean): void => {
    if (Array.isArray(node)) for (const item of node) visit(item, isEnvironment);
    else if (isJsonObject(node)) {
      const { value } = node;
      if (isEnvironment && typeof value === "string" && value.length >= MIN_SECRET_LENGTH) {
        values.add(value).add(JSON.stringify(value).slice(1, -1));
      }
      for (const [key, member] of Object.entries(node)) visit(member, key === "env");
    }
  };
  visit(object, false);
  return [...values].toSorted((a, b) => b.length - a.length);
}
