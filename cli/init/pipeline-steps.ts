/** This file has the shell commands and the advice that the pipelines of all Git hosts share. */
import { VERSION } from "../../shared/version.ts";

export interface PipelineTemplate {
  file: string;
  text: string;
  /** Tells a person what to set up at the Git host. */
  todo: readonly string[];
}

/**
 * A person must name the package, because anybody may publish a name on npm and this job has the
 * signing key.
 */
export const INSTALL = `npm install --global "\${SKERRY_PACKAGE:?set this variable to the address of the package}"`;
/** The login is written to a file, because Helm and cosign do not read the variable. */
export const LOGIN = `if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi`;
/** The helper only answers, because Git would otherwise store the token of a push in its file. */
export const GIT_LOGIN = [
  'if [ -n "$GIT_CREDENTIALS" ]; then logins="$(mktemp)"',
  'printf %s "$GIT_CREDENTIALS" > "$logins"',
  'git config credential.helper "!f() { test \\$1 != get || git credential-store --file $logins get; }; f"',
  "fi",
].join("; ");

/** A pipeline finds its earlier comment by this first line. */
export const PLAN_MARKER = "<!-- skerry plan -->";

/** If a job fails before it has a plan, this text replaces the plan of the previous commit. */
export function withoutPlan(file: string): string {
  return `printf '%s\\n' '${PLAN_MARKER}' 'There is no plan for this commit. The log of the job says why.' > ${file}`;
}

/** The key is copied, because a host may drop its last newline, or let everybody read its file. */
export const APPLY = [
  'key="$(mktemp)"',
  `trap 'rm -f "$key"' EXIT`,
  `printf '%s\\n' "\${KEY:?the signing key of this job is not set}" > "$key"`,
  'SKERRY_TOKEN="${SKERRY_RELEASE_TOKEN:-$SKERRY_TOKEN}" skerry apply --key "$key"',
];

/** Each of these is a piece of JavaScript. */
interface CommentApi {
  /** Gives the name under which the job writes comments. */
  me: string;
  /** Gives the name of the author of the comment `each`. */
  author: string;
  /** Gives the method and the address with which the comment `old` is replaced. */
  replace: string;
}

/**
 * Keeps one comment with the plan in a pull request. It never takes over the comment of another
 * author, who could edit the plan afterwards. It needs only Node.js, which every job has.
 */
export function postComment({ me, author, replace }: CommentApi): string[] {
  return `NODE_USE_ENV_PROXY=1 node --input-type=module <<'END'
import { readFileSync } from "node:fs";
const { COMMENTS, PLAN, TOKEN } = process.env;
async function call(method, url, body) {
  const headers = { authorization: "Bearer " + TOKEN, "content-type": "application/json" };
  const answer = await fetch(url, { method, headers, body: body && JSON.stringify({ body }) });
  if (answer.ok) return answer.json();
  console.error("The plan was not posted. " + url + " answers", answer.status, await answer.text());
  process.exit(1);
}
const me = ${me};
let old;
for (let page = 1; !old; page += 1) {
  const comments = await call("GET", COMMENTS + "?per_page=100&page=" + page);
  old = comments.find((each) => ${author} === me && each.body.startsWith("${PLAN_MARKER}"));
  if (comments.length < 100) break;
}
const plan = readFileSync(PLAN, "utf8");
await (old ? call(${replace}, plan) : call("POST", COMMENTS, plan));
END`.split("\n");
}

/** Returns the lines as a literal block of YAML. */
export function script(indent: number, lines: readonly string[]): string {
  return ["|", ...lines].join(`\n${" ".repeat(indent)}`);
}

export const PACKAGE = `the address of skerry-${VERSION}.tgz, or git+https://HOST/PATH.git#COMMIT`;
export const RELEASE_TOKEN = "a token of the hub with the role operator, to deliver values and images";
export const READ_ONLY_LOGINS = [
  "  SKERRY_TOKEN: a token of the hub with the role viewer, so that a plan shows sites and times",
  '  DOCKER_AUTH_CONFIG: for private registries; a login that only reads: {"auths":{"HOST":{"auth":"..."}}}',
  "  GIT_CREDENTIALS: for content from private repositories; a login that only reads: https://USER:TOKEN@HOST",
];
