/**
 * This script writes times in the reader's zone, and replaces the facts and the times of a hold
 * every few seconds. The form keeps its unsent text, and the details stay open. While the agent
 * does not answer, the page shows none of its old facts.
 */
export const SCRIPT = `
const localize = (page) => {
  for (const time of page.querySelectorAll("time"))
    time.textContent = new Date(time.dateTime).toLocaleString([], { dateStyle: "medium", timeStyle: "short" });
};
const showSilence = (isSilent) => {
  document.getElementById("silent").hidden = !isSilent;
  document.getElementById("known").hidden = isSilent;
  if (isSilent) document.title = document.querySelector("#silent h1").lastChild.textContent;
};
const refresh = async () => {
  if (document.hidden) return;
  try {
    const answer = await fetch("/", { headers: { accept: "text/html" }, signal: AbortSignal.timeout(10000) });
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    if (!answer.ok || page.getElementById("facts") === null) throw new Error();
    if (page.getElementById("facts").dataset.held !== document.getElementById("facts").dataset.held)
      return location.assign("/");
    localize(page);
    document.title = page.title;
    for (const id of ["facts", "details"]) {
      const [shown, fresh] = [document.getElementById(id), page.getElementById(id)];
      if (shown && fresh.innerHTML !== shown.innerHTML) shown.replaceWith(fresh);
    }
    const [holdText, freshHoldText] = [document, page].map((each) => each.querySelector("#hold + p"));
    if (holdText && freshHoldText && !holdText.isEqualNode(freshHoldText)) holdText.replaceWith(freshHoldText);
    showSilence(false);
  } catch {
    showSilence(true);
  }
};
localize(document);
history.replaceState(null, "", "/");
setInterval(refresh, 5000);
document.addEventListener("visibilitychange", refresh);
`;
