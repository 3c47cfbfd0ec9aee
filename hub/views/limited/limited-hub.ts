import { setImmediate } from "node:timers/promises";
import type { RevertView } from "../../../shared/contract/api/fleet.ts";
import { AppError } from "../../../shared/errors.ts";
import { covers, coversBundle, type Grant, grantsFor, isLimited } from "../../../shared/grants/grant.ts";
import type { Permission } from "../../../shared/user-roles.ts";
import type { JoinPort } from "../../joins/join-port.ts";
import { limitMember } from "../../people/limit-member.ts";
import { forbidden } from "../../people/limit-pause.ts";
import type { StoredEvent } from "../../store/store.ts";
import type { HubPort, Snapshot } from "../snapshot.ts";
import { foreignBundles, withoutBundles } from "./foreign-bundles.ts";
import { faultFilter, type LimitedMembers, limitSnapshot } from "./limit-snapshot.ts";
import {
  checkMarks,
  checkRunCommand,
  coversAllSites,
  limitLogCommand,
  limitOperationCommand,
  limitRevert,
  limitSiteCommand,
  limitSitePreview,
} from "./limited-commands.ts";

const EVENTS_PER_READ = 1000;

/** Wraps the hub for a person whose roles are limited to some bundles or sites. */
export function limitedHub(hub: HubPort, grants: readonly Grant[]): HubPort {
  const known: LimitedMembers = new WeakMap();
  const limit = (whole: Snapshot): Snapshot =>
    limitSnapshot(withoutBundles(whole, foreignBundles(whole, grants)), grants, known);
  const read = () => limit(hub.read());
  const findMember = (site: string) => {
    const member = hub.read().members.find(({ id }) => id === site);
    return member === undefined ? null : limitMember(member, grants);
  };
  const readWithArchived: HubPort["readWithArchived"] = async (isWanted) => limit(await hub.readWithArchived(isWanted));
  const findRun = async (id: string) =>
    (await readWithArchived((run) => run.id === id)).runs.find(({ run }) => run.id === id);
  const isLimitedFor = (verb: Permission) => grantsFor(grants, verb).every(isLimited);
  const forDrives = (): HubPort => {
    if (isLimitedFor("drive")) throw forbidden("USB drives need a role for the whole fleet");
    return hub;
  };
  return {
    read,
    readWithArchived,
    subscribe: (onChange) => hub.subscribe(onChange),
    findPerson: (hash) => hub.findPerson(hash),
    pollRepository: (awaited) => hub.pollRepository(awaited),
    diff: async (id, hash) => {
      const isShown = (await findRun(id))?.preview?.rows.some(({ diff }) => diff === hash) === true;
      return isShown ? hub.diff(id, hash) : null;
    },
    previewRollback: (id) => {
      const { members, runs } = read();
      const bundle = runs.find(({ run }) => run.id === id)?.run.target.bundle;
      if (bundle === undefined) return null;
      const visible = members.filter(({ labels }) => grants.some((grant) => covers(grant, { bundle, labels })));
      const preview = hub.previewRollback(id, new Set(visible.map((member) => member.id)));
      return preview && withoutHiddenBundles(preview, grants);
    },
    previewRevert: (question) => {
      const { limits, others } = limitRevert(question, hub, read(), grants);
      return { ...withoutHiddenBundles(hub.previewRevert({ ...question, ...limits }), grants), ...others };
    },
    revert: async (command) => {
      const { limits, others } = limitRevert(command, hub, read(), grants);
      return { ...withoutHiddenBundles(await hub.revert({ ...command, ...limits }), grants), ...others };
    },
    previewFile: (file) => {
      const { bundle } = file.spec;
      // The file may select any site, and a refusal may describe the runs of its rollout.
      const seesAll = hub.read().members.every(({ labels }) => grants.some((each) => covers(each, { bundle, labels })));
      const last = read().runs.findLast(({ run }) => run.rollout === file.name);
      if (seesAll && last?.run.target.bundle === bundle) return hub.previewFile(file);
      throw forbidden("the preview of a rollout file needs a role for its bundle at all sites");
    },
    previewSite: (site, bundles, facts = new Map()) =>
      limitSitePreview({ site, bundles }, hub.read(), grants, (some) => hub.previewSite(site, some, facts)),
    events: (query) => limitedEvents(hub, grants, query),
    eventsCompleteSince: async (site) =>
      site !== undefined && findMember(site) === null ? null : hub.eventsCompleteSince(site),
    connectionChanges: async (site) => (findMember(site) === null ? [] : hub.connectionChanges(site)),
    faults: async (query) => {
      const { faults, completeSince } = await hub.faults(query);
      const whole = hub.read();
      const [members, foreign] = [
        new Map(whole.members.map((member) => [member.id, member])),
        foreignBundles(whole, grants),
      ];
      return {
        faults: faults.filter(faultFilter(members, grants)).filter(({ bundle = "" }) => !foreign.has(bundle)),
        completeSince,
      };
    },
    markKnown: async (command) => {
      checkMarks(command, hub.read(), grants);
      return hub.markKnown(command);
    },
    objects: async (site) => {
      const visible = new Set(findMember(site)?.site.report?.body.items.map(({ bundle }) => bundle));
      const answer = await hub.objects(site);
      return "missing" in answer
        ? answer
        : { ...answer, objects: answer.objects.filter(({ bundle }) => visible.has(bundle)) };
    },
    logs: async (command) => hub.logs(limitLogCommand(command, read(), grants)),
    operate: async (command) => hub.operate(limitOperationCommand(command, read(), grants)),
    act: async (command) => {
      const seen = await findRun(command.run);
      if (seen === undefined) throw new AppError("not-found", `there is no run ${command.run}`);
      checkRunCommand(command, hub, grants);
      const lacksSites =
        ["resume", "revert", "abort"].includes(command.verb) &&
        !coversAllSites(seen.run.target.bundle, hub.read(), grantsFor(grants, command.verb));
      return hub.act({ ...command, isLimited: isLimitedFor(command.verb), ...(lacksSites && { lacksSites }) });
    },
    driveContent: async (site) => forDrives().driveContent(site),
    importReport: async (request) => forDrives().importReport(request),
    actOnFleet: async (command) => {
      if (!isLimitedFor(command.verb)) return hub.actOnFleet(command);
      throw forbidden(`${command.verb} of the whole fleet needs a role without limits`);
    },
    actOnSite: async (command) =>
      hub.actOnSite({ ...limitSiteCommand(command, read(), grants), isLimited: isLimitedFor(command.verb) }),
  };
}

function withoutHiddenBundles<Preview extends Pick<RevertView, "deletes" | "needed">>(
  preview: Preview,
  grants: readonly Grant[],
): Preview {
  const isVisible = (bundle?: string) => bundle !== undefined && grants.some((grant) => coversBundle(grant, bundle));
  const deletes = preview.deletes?.map(({ movedFrom, ...rest }) =>
    isVisible(movedFrom) ? { ...rest, movedFrom } : rest,
  );
  const needed = preview.needed?.map(({ neededBy, ...rest }) => (isVisible(neededBy) ? { ...rest, neededBy } : rest));
  return { ...preview, ...(deletes && { deletes }), ...(needed && { needed }) };
}

/**
 * The hub's own events are left out, because they are free text and can name any site. Events that
 * name no bundle are also left out if the person may see only some bundles of the site.
 */
async function limitedEvents(
  hub: HubPort,
  grants: readonly Grant[],
  query: Parameters<HubPort["events"]>[0],
): Promise<StoredEvent[]> {
  const whole = hub.read();
  const labels = new Map(whole.members.map((member) => [member.id, member.labels]));
  const foreign = foreignBundles(whole, grants);
  const isVisible = ({ site, event }: StoredEvent) =>
    !foreign.has(event.bundle ?? "") &&
    grants.some((grant) => covers(grant, { bundle: event.bundle ?? null, labels: labels.get(site) ?? null }));
  const found: StoredEvent[] = [];
  let { before } = query;
  for (;;) {
    const rows = await hub.events({ ...query, ...(before !== undefined && { before }), limit: EVENTS_PER_READ });
    found.push(...rows.filter(isVisible));
    before = rows.at(-1)?.row;
    if (rows.length < EVENTS_PER_READ || found.length >= query.limit) return found.slice(0, query.limit);
    // Reading all events at once would block the hub.
    await setImmediate();
  }
}

/** A joining machine has no labels yet, so only roles without limits can use join files. */
export function limitedJoins(joins: JoinPort, grants: readonly Grant[]): JoinPort {
  const isVisible = !grants.every(isLimited);
  const change = <T>(work: () => Promise<T>): Promise<T> => {
    if (!grantsFor(grants, "join").every(isLimited)) return work();
    return Promise.reject(forbidden("join files need a role for the whole fleet"));
  };
  return {
    ask: (call) => joins.ask(call),
    roots: () => joins.roots(),
    list: () => (isVisible ? joins.list() : { batches: [], requests: [] }),
    summary: () => (isVisible ? joins.summary() : null),
    create: (...input) => change(() => joins.create(...input)),
    revoke: (...input) => change(() => joins.revoke(...input)),
  };
}
