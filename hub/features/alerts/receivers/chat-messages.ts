import type { Notification } from "../notification.ts";

/**
 * Returns the body for an incoming webhook. See
 * https://docs.slack.dev/messaging/sending-messages-using-incoming-webhooks.
 */
export function slackMessage({ fleet, title, lines, link }: Notification): object {
  const text = (content: string) => ({ type: "section", text: { type: "plain_text", text: escapeSlack(content) } });
  return {
    // Slack uses this text for notifications and screen readers.
    text: escapeSlack(`${fleet}: ${title}`),
    blocks: [
      {
        type: "header",
        text: { type: "plain_text", text: escapeSlack(`${fleet}: ${title}`).slice(0, 150).toWellFormed() },
      },
      ...lines.map(text),
      ...(link === null ? [] : [{ type: "section", text: { type: "mrkdwn", text: `<${link}|Open the hub>` } }]),
    ],
  };
}

/**
 * Escaping keeps a site's message from notifying people with `<!channel>`, and from adding a link
 * with `<url|text>`.
 */
function escapeSlack(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}

/**
 * Returns a message with an adaptive card for the Workflows trigger "When a Teams webhook request
 * is received". It uses `TextRun`, because a `TextBlock` would interpret the text as Markdown.
 */
export function teamsMessage({ fleet, title, lines, link, state }: Notification): object {
  const text = (content: string, style = {}) => ({
    type: "RichTextBlock",
    inlines: [{ type: "TextRun", text: content, ...style }],
  });
  const color = state === "open" ? "Attention" : "Good";
  const content = {
    $schema: "http://adaptivecards.io/schemas/adaptive-card.json",
    type: "AdaptiveCard",
    version: "1.4",
    body: [text(`${fleet}: ${title}`, { weight: "Bolder", size: "Medium", color }), ...lines.map((line) => text(line))],
    ...(link !== null && { actions: [{ type: "Action.OpenUrl", title: "Open the hub", url: link }] }),
  };
  const contentType = "application/vnd.microsoft.card.adaptive";
  return { type: "message", attachments: [{ contentType, contentUrl: null, content }] };
}
