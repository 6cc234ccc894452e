// Lists the faults in the frame of an incident: goals or offers out of view, a diagnosis, and a client without its label.
(labelled) => {
  const found = [];
  const all = (selector) => [...document.querySelectorAll(selector)];
  const name = (element) => `"${element.innerText.trim().slice(0, 40)}"`;

  // On a phone, one button leads to the task.
  if (innerWidth < 900) document.querySelector(".ls-help button")?.click();
  for (const element of all("[aria-label=Goals] li, .ls-offers button, .ls-reply")) {
    const { x, width, top, bottom } = element.getBoundingClientRect();
    const isSeen = (y) => element.contains(document.elementFromPoint(x + width / 2, y));
    if (!isSeen(top + 2) || !isSeen(bottom - 2)) found.push(`${name(element)} is out of view`);
  }
  scrollTo(0, 0);

  if (!document.querySelector(".ls-reply")) {
    const report = document.querySelector(".ls-prose");
    const over = report.scrollHeight - report.clientHeight;
    if (over > 1) found.push(`the report is ${over} px too tall`);
    for (const element of all(".ls-stage :is(.ui-health, [role=note])")) found.push(`the incident opens with ${name(element)}`);
  }

  const texts = document.createTreeWalker(document.querySelector(".ls-frame"), NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const { data, parentElement } = texts.currentNode;
    if (parentElement.closest(".hide") || !parentElement.checkVisibility()) continue;
    const isNamed = (client) => new RegExp(client.length > 1 ? `\\b${client}\\b` : `onsumer ${client}\\b`).test(data);
    for (const client of labelled.filter(isNamed)) found.push(`"${data}" lacks the label of ${client}`);
  }
  return found;
}
