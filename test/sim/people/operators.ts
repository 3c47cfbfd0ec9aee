import { authorize } from "../../../hub/http/auth/auth.ts";
import { grantsOf } from "../../../hub/people/token-owner.ts";
import { waitsForApproval } from "../../../hub/rollout/status/reasons.ts";
import type { RunSnapshot } from "../../../hub/views/snapshot.ts";
import { VERBS, type Verb } from "../../../shared/run-verbs.ts";
import type { OperatorRequest } from "../checks/operator-requests.ts";
import type { StoryContext } from "../story-context.ts";
import { PEOPLE } from "./people.ts";

/** These are less frequent. */
const HARD: ReadonlySet<Verb> = new Set<Verb>(["abort", "revert", "promote"]);

/** Mostly one request at a time, sometimes several. */
export function actAsOperators(story: StoryContext): void {
  const { random } = story.context;
  for (let left = random.chance(0.25) ? random.integer(2, 3) : 1; left > 0; left -= 1) look(story);
}

/** Sends this request for one of the last runs that allow it. */
export function askFor(story: StoryContext, verb: Verb): void {
  const { hosts, context } = story;
  const runs =
    hosts.leading?.hub
      ?.read()
      .runs.slice(-4)
      .filter(({ run }) => allows(run, verb)) ?? [];
  if (runs.length > 0) ask(story, context.random.pick(PEOPLE), requestOf(story, context.random.pick(runs), verb));
}

function allows({ phase }: RunSnapshot["run"], verb: Verb): boolean {
  return (VERBS[verb] as readonly string[]).includes(phase.kind);
}

/** People decide by what they see. The run may have changed when the request arrives. */
function look(story: StoryContext): void {
  const { hosts, context } = story;
  const { random, queue } = context;
  const runs = hosts.leading?.hub?.read().runs.slice(-4) ?? [];
  if (runs.length === 0) return;
  const waiting = runs.filter(({ heldBy }) => waitsForApproval(heldBy));
  const seen = waiting.length > 0 && random.chance(0.7) ? random.pick(waiting) : random.pick(runs);
  const verb = drawVerb(story, seen);
  if (verb === null) return;
  const request = requestOf(story, seen, verb);
  const who = random.pick(PEOPLE);
  queue.after(random.delay(1_500), () => ask(story, who, request));
  // A person without an answer asks again.
  if (random.chance(0.1)) queue.after(random.delay(3_000), () => ask(story, who, request));
}

function requestOf(story: StoryContext, { run, openWave }: RunSnapshot, verb: Verb): OperatorRequest {
  const wave = openWave === null ? undefined : run.plan.waves[openWave]?.name;
  const site = verb === "skip" ? story.context.random.pick([...run.sites])[0] : undefined;
  const reason = `because ${(story.requestCount += 1)}`;
  return { run: run.id, rollout: run.rollout, opens: (openWave ?? -1) + 1, verb, reason, wave, site };
}

/** A backup from before knows nothing of the rollback. */
export function pauseAndRevert(story: StoryContext): void {
  const { hosts, context } = story;
  const seen = hosts.leading?.hub?.read().runs.findLast(({ run }) => run.phase.kind === "rolling");
  const who = PEOPLE.find(({ roles }) => roles.includes("admin"));
  if (seen === undefined || who === undefined) return;
  const [pause, revert] = [requestOf(story, seen, "pause"), requestOf(story, seen, "revert")];
  ask(story, who, pause);
  context.queue.after(5_000, () => ask(story, who, revert));
}

function drawVerb({ context }: StoryContext, { run, heldBy }: RunSnapshot): Verb | null {
  const { random } = context;
  if (waitsForApproval(heldBy) && random.chance(0.8)) return "approve";
  const legal = (Object.keys(VERBS) as Verb[]).filter((verb) => allows(run, verb));
  return legal.length === 0 ? null : random.pick([...legal, ...legal.filter((verb) => !HARD.has(verb))]);
}

function ask({ hosts, context }: StoryContext, person: (typeof PEOPLE)[number], request: OperatorRequest): void {
  const { trace, checker } = context;
  const hub = hosts.leading?.hub ?? null;
  if (hub === null) return;
  const { run, verb, reason, wave, site } = request;
  trace.event(`operator ${verb} ${run}`);
  const who = authorize({ kind: "person", aliases: [], name: person.name, grants: grantsOf(person) }, verb, undefined);
  if (typeof who !== "string") return trace.note(`${person.name} may not ${verb} ${run}`);
  trace.note(`${who} asks ${verb} ${run}`, () => `${wave ?? ""} ${site ?? ""} ${reason}`);
  const answered = checker.asks.sent(who, request);
  hub.act({ run, verb, who, reason, wave, site }).then(
    () => answered(true),
    () => {
      trace.note(`${verb} ${run} of ${who} is refused`);
      answered(false);
    },
  );
}

const PAUSED_BY_HUB: ReadonlySet<string> = new Set([
  "restore",
  "mirror",
  "crashes",
  "elsewhere",
  "restarted",
  "losses",
]);

/** Resumes the runs that a restored hub has paused. */
export function resumeAfterRestore({ hosts, context }: StoryContext): void {
  const hub = hosts.leading?.hub ?? null;
  for (const { run } of hub?.read().runs ?? []) {
    if (run.phase.kind !== "paused" || !PAUSED_BY_HUB.has(run.phase.because.kind)) continue;
    context.trace.event(`operator resume ${run.id}`);
    context.trace.note(`operator resume ${run.id}`);
    hub?.act({ run: run.id, verb: "resume", who: "ada", reason: "the store is what we have" }).catch(() => {});
  }
}
