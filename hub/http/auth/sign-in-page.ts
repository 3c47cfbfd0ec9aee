import { html } from "hono/html";

export interface SignInPage {
  fleet: string;
  /** After the sign-in, the browser goes to this path at the hub. */
  to: string;
  /** This is the host name of the identity provider, or null if there is none. */
  provider: string | null;
  problem?: { detail: string; fix?: string | undefined };
}

export function signInPage({ fleet, to, provider, problem }: SignInPage) {
  return plainPage(
    `Sign in to ${fleet}`,
    html`${problem && html`<p class="problem" role="alert">${problem.detail}${problem.fix && html`<span class="fix">${problem.fix}</span>`}</p>`}
${
  provider !== null &&
  html`<a class="verb verb-sure" href="/login/provider?to=${encodeURIComponent(to)}">Continue with ${provider}</a>
<p class="quiet">or with a token</p>`
}
<form method="post" action="/login">
<input type="hidden" name="to" value="${to}">
<label>Your token
<input name="token" type="password" required autocomplete="current-password" placeholder="skerry_..." ${provider === null ? "autofocus" : ""}>
</label>
<button class="verb ${provider === null ? "verb-sure" : ""}">Sign in</button>
</form>
<p class="quiet">An administrator of the hub creates it with <code>skerry-hub token create</code>.</p>`,
  );
}

/** The page works without scripts, and has the style of the web UI. */
export function plainPage(title: string, body: ReturnType<typeof html>) {
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${title} - Skerry</title>
<link rel="icon" href="/icon.svg" type="image/svg+xml">
<link rel="stylesheet" href="/app.css">
</head>
<body class="sign-in">
<main>
<img src="/icon.svg" alt="" width="40" height="40">
<h1>${title}</h1>
${body}
</main>
</body>
</html>`;
}
