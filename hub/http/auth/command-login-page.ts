import { html } from "hono/html";
import { plainPage } from "./sign-in-page.ts";

interface CommandLoginPage {
  fleet: string;
  /** Names the person who is signed in. */
  name: string;
  /** This is the machine name that the command sent. */
  machine: string;
  /** This is the path of the page itself. */
  to: string;
}

/** Asks a person whether `skerry login` may have a session of its own. */
export function commandLoginPage({ fleet, name, machine, to }: CommandLoginPage) {
  return plainPage(
    `Let skerry sign in to ${fleet}?`,
    html`<p>The command <code>skerry login</code> on <b>${machine}</b> wants to act as <b>${name}</b>.</p>
<p>Allow it only if you have just started it yourself.</p>
<form method="post" action="${to}">
<button class="verb verb-sure">Allow</button>
</form>
<a class="quiet" href="/">Cancel</a>`,
  );
}

/** Shows the code for a command that runs on a machine without a browser. */
export function codePage(code: string) {
  return plainPage(
    "Type this code into the terminal",
    html`<code class="login-code">${code}</code>
<p class="quiet">It works once, within 10 minutes. Do not give it to other people.</p>`,
  );
}

/** This page is shown until the browser has followed the `Refresh` header. */
export function leavePage(address: string) {
  return plainPage("One moment", html`<a href="${address}">Continue</a>`);
}
