import type { Json, JsonObject, KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { admissionRefusalIn } from "./admission-refusal.ts";
import { KubeError, type KubeErrorClass } from "./kube.ts";
import { asJsonObject, parseJsonObject } from "./rest-body.ts";
import { redactedServerMessage } from "./server-message.ts";

/**
 * The limit is in seconds. Without it, a proxy with a Retry-After of a week would stop the site for
 * a week.
 */
const MAX_RETRY_AFTER = 300;

export interface Answer {
  status: number;
  contentType: string;
  /** The value of Retry-After, in seconds. */
  retryAfter: number | undefined;
  body: string;
}

interface Cause {
  reason: string;
  message: string;
  field: string;
}

interface StatusFacts {
  status: number;
  /**
   * This is true if the body is not a `Status` object, but plain text from the server or a proxy.
   */
  plain: boolean;
  reason: string;
  message: string;
  /**
   * The resource that the error is about, such as `namespaces`. It is empty if the server named
   * none.
   */
  resource: string;
  /** The kind with its API group, such as `Deployment.apps`. */
  kind: string;
  causes: readonly Cause[];
}

interface ErrorRule {
  status: number | "any";
  when?: (answer: StatusFacts) => boolean;
  errorClass: KubeErrorClass;
  message: string;
}

const messageMatches = (pattern: RegExp) => (answer: StatusFacts) => pattern.test(answer.message);
const hasCause = (reason: string) => (answer: StatusFacts) => answer.causes.some((cause) => cause.reason === reason);

/**
 * These rules cover the answers of Kubernetes 1.30 to 1.37, which are recorded in
 * `test/golden/kube-errors`. The first match counts.
 */
export const ERROR_RULES: readonly ErrorRule[] = [
  {
    status: "any",
    when: messageMatches(
      /^admission webhook "[^"]*" denied the request|^\S+ "[^"]*" is \w+: ValidatingAdmissionPolicy '/,
    ),
    errorClass: "policy",
    message: "refused by an admission policy of the cluster",
  },
  {
    status: 400,
    when: messageMatches(/^admission webhook "[^"]*" does not support dry run/),
    errorClass: "no-dry-run",
    message: "an admission webhook does not support dry runs",
  },
  { status: 400, errorClass: "manifest", message: "the API server cannot read the object" },
  { status: 401, errorClass: "forbidden", message: "the API server does not accept the agent's credentials" },
  {
    status: 403,
    when: hasCause("NamespaceTerminating"),
    errorClass: "terminating",
    message: "its namespace is being deleted",
  },
  {
    status: 403,
    when: messageMatches(/ is forbidden: create not allowed while custom resource definition is terminating/),
    errorClass: "terminating",
    message: "its CustomResourceDefinition is being deleted",
  },
  {
    status: 403,
    when: messageMatches(/ is forbidden: exceeded quota: /),
    errorClass: "quota",
    message: "it exceeds a quota of its namespace",
  },
  {
    status: 403,
    when: messageMatches(/ is attempting to grant RBAC permissions not currently held/),
    errorClass: "forbidden",
    message: "it grants rights that the agent does not have",
  },
  // For about a second after its start, a server gives this answer even to users that have the
  // permission.
  {
    status: 403,
    when: messageMatches(/ cannot \S+ (resource|path) "/),
    errorClass: "forbidden",
    message: "RBAC does not allow it",
  },
  {
    status: 403,
    when: messageMatches(/ is forbidden: not yet ready to handle request$/),
    errorClass: "wait",
    message: "the API server is starting",
  },
  { status: 403, errorClass: "policy", message: "refused by an admission rule of the cluster" },
  {
    status: 404,
    when: ({ plain }) => plain,
    errorClass: "wait",
    message: "the API server does not serve its kind yet",
  },
  {
    status: 404,
    when: ({ resource }) => resource === "namespaces",
    errorClass: "missing-namespace",
    message: "its namespace does not exist",
  },
  {
    status: 404,
    when: ({ resource }) => resource === "",
    errorClass: "missing-kind",
    message: "the API server does not know its kind",
  },
  { status: 404, errorClass: "wait", message: "something that it refers to does not exist" },
  { status: 405, errorClass: "manifest", message: "objects of its kind cannot be applied" },
  {
    status: 409,
    when: ({ resource }) => resource === "resourcequotas",
    errorClass: "wait",
    message: "another client used the quota of its namespace at the same moment",
  },
  {
    status: 409,
    when: hasCause("FieldManagerConflict"),
    errorClass: "conflict",
    message: "another manager owns some of its fields",
  },
  {
    status: 409,
    when: messageMatches(/: (the UID in the precondition|uid mismatch)/),
    errorClass: "conflict",
    message: "another object has taken its name",
  },
  { status: 409, errorClass: "conflict", message: "another client changed it at the same moment" },
  { status: 410, errorClass: "expired", message: "the server no longer has this resource version" },
  { status: 413, errorClass: "manifest", message: "it is too large for the API server" },
  { status: 415, errorClass: "manifest", message: "objects of its kind cannot be applied" },
  {
    status: 422,
    when: ({ causes }) => causes.some((cause) => cause.field === "metadata.uid"),
    errorClass: "conflict",
    message: "another object has taken its name",
  },
  {
    // All causes must be immutable fields. With any other cause, the server would refuse the
    // recreated object too.
    status: 422,
    when: ({ kind, causes }) => causes.length > 0 && causes.every((cause) => isImmutable(kind, cause)),
    errorClass: "immutable",
    message: "these fields of an existing object cannot change",
  },
  { status: 422, errorClass: "manifest", message: "not a valid object of its kind" },
  { status: 429, errorClass: "throttled", message: "the API server is busy" },
  {
    status: 500,
    when: messageMatches(/^Internal error occurred: failed calling webhook/),
    errorClass: "wait",
    message: "an admission webhook does not answer",
  },
  {
    status: 500,
    when: messageMatches(/conversion webhook for/),
    errorClass: "wait",
    message: "a conversion webhook does not answer",
  },
  {
    status: 500,
    when: messageMatches(/^failed to create typed patch object .*: field not declared in schema$/m),
    errorClass: "manifest",
    message: "its schema does not have this field",
  },
  // Only the following answers with status 500 are permanent. Others are temporary, such as that of
  // a database without a leader.
  {
    status: 500,
    when: messageMatches(/^failed to (create typed patch object|convert new object)/),
    errorClass: "manifest",
    message: "its schema does not allow this value",
  },
  {
    status: 500,
    when: messageMatches(
      /^(etcdserver: request is too large|rpc error: code = ResourceExhausted desc = trying to send message)/,
    ),
    errorClass: "manifest",
    message: "it is too large for the cluster's database",
  },
  {
    status: 504,
    when: hasCause("ResourceVersionTooLarge"),
    errorClass: "expired",
    message: "the resource version is newer than the server, which was restored or replaced",
  },
  { status: "any", errorClass: "server", message: "the API server failed" },
];

/** For these classes, the server's own message adds nothing. */
const SELF_EXPLANATORY: ReadonlySet<KubeErrorClass> = new Set([
  "missing-namespace",
  "missing-kind",
  "conflict",
  "throttled",
  "expired",
  "no-dry-run",
]);

/** `where` names the object or kind of the request, and `sent` is the object in its body. */
export function errorFromAnswer(answer: Answer, where: string, sent?: KubeObject): KubeError {
  const status = /\bjson\b/.test(answer.contentType) ? parseJsonObject(answer.body) : undefined;
  // An HTML page comes from a proxy, and is not worth quoting.
  const message = /\bhtml\b/.test(answer.contentType) ? "" : answer.body;
  return errorFromStatus(status ?? { message }, answer, where, sent);
}

/** `status` is the `Status` object of an answer, or of an ERROR event of a watch. */
export function errorFromStatus(
  status: JsonObject,
  answer: { status: number; retryAfter?: number | undefined },
  where: string,
  sent?: KubeObject,
): KubeError {
  const details = asJsonObject(status["details"]);
  const causes = details?.["causes"];
  const facts = withDuplicateNodePort({
    status: answer.status,
    plain: status["kind"] !== "Status",
    reason: text(status["reason"]),
    message: text(status["message"]),
    resource: text(details?.["kind"]),
    kind: [details?.["kind"], details?.["group"]]
      .map(text)
      .filter((part) => part !== "")
      .join("."),
    causes: (Array.isArray(causes) ? causes : []).map(readCause),
  });
  const { errorClass, message } = ERROR_RULES.find(
    (rule) => (rule.status === "any" || rule.status === facts.status) && (rule.when?.(facts) ?? true),
  ) as ErrorRule;
  const fields = fieldsOf(facts);
  const quoted = SELF_EXPLANATORY.has(errorClass) ? "" : redactedServerMessage(facts, where, sent);
  const cause = quoted === "" ? fields.slice(0, 3).join(", ") : quoted;
  const retryAfter = answer.retryAfter ?? details?.["retryAfterSeconds"];
  return new KubeError(errorClass, cause === "" ? message : `${message}: ${cause}`, {
    status: facts.status,
    reason: facts.reason,
    fields,
    refusal: admissionRefusalIn(facts.message),
    retryAfter: typeof retryAfter === "number" && retryAfter >= 0 ? Math.min(retryAfter, MAX_RETRY_AFTER) : undefined,
    where,
  });
}

/** Two ports with the same node port are invalid, but the server calls that an internal error. */
function withDuplicateNodePort(facts: StatusFacts): StatusFacts {
  if (facts.status !== 500 || !facts.message.startsWith("duplicate nodePort")) return facts;
  const cause = { reason: "FieldValueDuplicate", message: facts.message, field: "spec.ports.nodePort" };
  return { ...facts, status: 422, reason: "Invalid", causes: [cause] };
}

/** Returns the error for a successful answer with unexpected content. */
export function invalidAnswer(content: string, where: string): KubeError {
  return new KubeError("server", `the API server sent ${content}`, { status: 200, reason: "", where });
}

function readCause(value: Json): Cause {
  const cause = asJsonObject(value);
  return { reason: text(cause?.["reason"]), message: text(cause?.["message"]), field: text(cause?.["field"]) };
}

function text(value: Json | undefined): string {
  return typeof value === "string" ? value : "";
}

/** Matches the field path in a schema error. The server reports only the first invalid field. */
const TYPED_PATH =
  /^failed to create typed patch object \([^)]*\): (?:errors:\s+)?((?:\.[\w$/-]+|\[[^\]\n]{0,80}\])+): /;
const MAX_FIELDS = 16;

function fieldsOf({ causes, status, message }: StatusFacts): string[] {
  const named = causes.map((cause) => cause.field).filter((field) => /\w/.test(field));
  const path = status === 500 ? TYPED_PATH.exec(message)?.[1] : undefined;
  return [...new Set(path === undefined ? named : [path])].slice(0, MAX_FIELDS);
}

/**
 * Matches the end of a message about an invalid value. Such a message starts with the value itself,
 * which can contain any text.
 */
const INVALID_VALUE = /: (?:field is immutable|may not change once set|cannot change roleRef)$/;
/**
 * Matches the beginning of a message about a forbidden change. Such a message may end with a diff,
 * which contains values.
 */
const FORBIDDEN_CHANGE =
  /^Forbidden: (?:field is immutable|spec(?:\.\w+)? is immutable after creation|updates to |pod updates may not change |may not be changed in an update)/;

/**
 * Returns true if the server refuses the field only because the object exists, so that deleting and
 * recreating the object would work. Kubernetes has no error code for this, only these messages
 * (1.30 to 1.37). An unknown message counts as an invalid manifest, so that nothing is deleted by
 * mistake.
 *
 * `kind` includes the group, as in `Deployment.apps`. Controllers of custom kinds write their own
 * messages, which do not count.
 */
export function isImmutable(
  kind: string,
  { field, reason, message }: { field: string; reason: string; message: string },
): boolean {
  if (!isBuiltinKind(kind) || /^metadata(\.|$)/.test(field)) return false;
  return reason === "FieldValueForbidden" ? FORBIDDEN_CHANGE.test(message) : INVALID_VALUE.test(message);
}

/** Built-in API groups are one word, or end in `k8s.io`. */
function isBuiltinKind(kind: string): boolean {
  const [, ...group] = kind.split(".");
  return group.length < 2 || group.slice(-2).join(".") === "k8s.io";
}
