import { expect } from "vitest";
import type { Json } from "../../../shared/kubernetes/kube-object.ts";
import { eventually, type FleetStory } from "./fleet-story.ts";
import { Interface } from "./interface.ts";
import type { Received } from "./receivers.ts";

const ONLINE = ["s-1", "s-2", "s-3"];
const UPDATED = ["s-1", "s-3"];

/**
 * The open alerts of a stored fleet are neither repeated nor lost, and receivers get the fields that
 * they know. `openAlerts` lists the kind and the subjects of each alert, in sorted order.
 */
export async function alertsStory(story: FleetStory, openAlerts: readonly string[]): Promise<void> {
  const { fleet } = story;
  const receivedNow = fleet.received as () => Received;
  const stored = JSON.parse(fleet.read("received.json")) as Received;
  const open = [...new Map(payloads(stored).map((each) => [each.id, each])).values()].filter(
    ({ state }) => state === "open",
  );
  expect(open.map(({ kind, subjects }) => `${kind} ${subjects}`).toSorted()).toEqual(openAlerts);
  await story.addClusters(ONLINE);
  await story.stopPods(UPDATED, "stock");
  story.startAgents();
  await fleet.startHub();
  await story.isUnhealthy(UPDATED, "stock");

  // The hub sends its messages in order, so a repeated alert would come before the end of this one.
  await story.run("skerry rollout abort printer --reason replaced");
  const ended = open.find(({ subjects }) => subjects.includes("printer-2"));
  await eventually(async () => expect(payloads(receivedNow())).toMatchObject([{ id: ended?.id, state: "ended" }]));
  await story.run("skerry rollout pause pos --reason checking");
  await eventually(async () => {
    const received = receivedNow();
    expect(payloads(received).slice(1)).toMatchObject([{ kind: "paused", state: "open", subjects: ["pos-3"] }]);
    for (const name of ["slack", "teams", "email"] as const) expect(received[name], name).toHaveLength(2);
    for (const { id } of open) expect(labelsById(received)[id], id).toEqual(labelsById(stored)[id]);
    expect(shapesOf(received).lacks(shapesOf(stored).toText())).toEqual([]);
  });
}

interface Payload {
  id: string;
  kind: string;
  state: "open" | "ended";
  subjects: string[];
}

const payloads = ({ webhook }: Received): Payload[] => webhook.map((body) => JSON.parse(body) as Payload);

function labelsById({ alertmanager }: Received): Record<string, Json> {
  const alerts = alertmanager.flatMap((body) => JSON.parse(body) as { labels: Record<string, string> }[]);
  return Object.fromEntries(alerts.map(({ labels }) => [labels["alert"], labels]));
}

/** Has the fields of each receiver's JSON with their types, and the headers of the emails. */
function shapesOf({ email, ...others }: Received): Interface {
  const found = new Interface();
  for (const [name, bodies] of Object.entries(others))
    for (const body of bodies) found.addJson(name, JSON.parse(body) as Json);
  for (const message of email) found.add("email", ...(message.split("\r\n\r\n")[0]?.match(/^[\w-]+(?=:)/gm) ?? []));
  return found;
}
