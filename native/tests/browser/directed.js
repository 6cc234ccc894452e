// Lists the faults in the layout of a directed step: what is out of view, cut or overlapping, and the values that its
// result names but its stage does not show.
() => {
  const found = [];
  const all = (selector) => [...document.querySelectorAll(selector)];
  const isShown = (element) => element.checkVisibility({ visibilityProperty: true }) && !element.closest(".hide");
  const name = (element) => `"${element.innerText.trim().replace(/\s+/g, " ").slice(0, 30)}"`;
  const overhang = (inner, outer) =>
    Math.round(Math.max(outer.left - inner.left, inner.right - outer.right, outer.top - inner.top, inner.bottom - outer.bottom));
  const within = (selector, box, what) => {
    for (const element of all(selector).filter(isShown)) {
      const over = overhang(element.getBoundingClientRect(), box);
      if (over > 1) found.push(`${name(element)} is ${over} px outside ${what}`);
    }
  };

  const screen = { left: 0, top: 0, right: innerWidth, bottom: innerHeight };
  const ask = document.querySelector(".ls-action").getBoundingClientRect();
  // On a phone, the page scrolls as one.
  const scrolls = innerWidth < 900;
  within(`.ls-action > .is-primary, .dr-ask${scrolls ? "" : ", .dr-task, .dr-row, .dr-note, .dr-knobs"}`, screen, "the window");
  const [stage, prose] = [".dr-stage", ".is-directed .ls-prose"].map((selector) => all(selector).find(isShown));
  if (stage) within(".dr-row, .dr-note, .dr-knobs", stage.getBoundingClientRect(), "the stage");
  if (prose) within(":is(.dr-opening, .dr-after) > :is(h2, p, summary), .ls-prose > .dr-wide .is-current", prose.getBoundingClientRect(), "the text's pane");
  if (prose) within(".dr-tries", prose.getBoundingClientRect(), "the text's pane");
  const { scrollHeight } = document.documentElement;
  if (prose && scrollHeight > innerHeight + 1) found.push(`the page is ${scrollHeight - innerHeight} px too tall`);
  const tall = Math.round((stage?.getBoundingClientRect().height ?? 0) - ask.top);
  if (scrolls && tall > 1) found.push(`the picture is ${tall} px taller than the space above the buttons`);
  const question = scrolls ? "legend, .result, label.happened:not(.happened ~ *)" : "legend, .result, .happened, .missed, form:not(.is-locked) .option";
  within(`.is-closing form.question :is(${question})`, { ...screen, bottom: ask.top }, "the question's pane");

  // A scene that does not fit its row would scroll, or be cut, inside it.
  for (const area of all(".dr-scene > .sc-area").filter(isShown)) {
    within(".dr-scene :is(.sc-card, .sc-set, .sc-placed, .sc-pill, .sc-record)", area.getBoundingClientRect(), "the scene's row");
    const over = area.scrollHeight - area.clientHeight;
    if (over > 1) found.push(`the scene is ${over} px too tall for its row`);
  }
  for (const spot of all(".dr-spot[hidden]")) found.push(`a callout names ${spot.dataset.for}, which the scene does not show`);

  // A callout covers no record, and its line crosses no part but those around its subject.
  const cuts = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
  for (const note of all(".dr-stage .dr-note").filter(isShown)) {
    const covered = all(".dr-tile, .dr-deed, .mp-tile, .sc-record").filter(isShown).find((it) => cuts(it.getBoundingClientRect(), note.getBoundingClientRect()));
    if (covered) found.push(`the callout ${name(note)} covers ${name(covered)}`);

    const line = note.parentElement.querySelector(".dr-pointer > path:last-of-type");
    const [from, to] = line ? [0, line.getTotalLength()].map((at) => line.getPointAtLength(at).matrixTransform(line.getScreenCTM())) : [];
    const span = line && { left: Math.min(from.x, to.x) - 1, right: Math.max(from.x, to.x) + 1, top: Math.min(from.y, to.y) - 1, bottom: Math.max(from.y, to.y) + 1 };
    const isCrossed = (box) => cuts(box, span) && overhang({ left: from.x, right: from.x, top: from.y, bottom: from.y }, box) > 6;
    const crossed = line && all(".dr-part, .sc-card").filter(isShown).find((it) => isCrossed(it.getBoundingClientRect()));
    if (crossed) found.push(`the line of the callout ${name(note)} crosses ${name(crossed)}`);
  }

  const SCENE_MARKS = ".sc-record, .sc-card, .sc-set, .sc-window, .sc-grace, .sc-title > b, .tr-segment, .tr-client > small";
  const MARKS = ".dr-actor, .dr-tile, .dr-deed, .dr-card, .dr-member, .dr-queue, .dr-band span, .dr-note, .dr-press, label, .ui-button, .dr-row";
  const words = [];
  const split = (text) => text.match(/[\p{L}\p{N}]+/gu) ?? [];
  const drawn = new Set();
  for (const root of all(".dr-picture, .dr-task, .dr-ask")) {
    const walk = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
    while (walk.nextNode()) {
      const [node, element] = [walk.currentNode, walk.currentNode.parentElement];
      if (!node.data.trim() || !isShown(element)) continue;
      // A control's value, a callout's number and a count of folded records are not what the result is about.
      const isEvidence = root.matches(".dr-picture") && !element.closest(".dr-actor, .dr-knob, .dr-note b, .dr-note cite, .dr-spot, .dr-folded");
      if (isEvidence) split(node.data).forEach((word) => drawn.add(word));
      const range = document.createRange();
      range.selectNodeContents(node);
      for (const box of range.getClientRects()) {
        words.push({ text: node.data.trim().slice(0, 30), box, isSticky: scrolls && root.matches(".dr-ask") });
        const mark = element.closest(`${MARKS}, ${SCENE_MARKS}`)?.getBoundingClientRect();
        // A record's tag, and a callout's number in a scene, stand on an edge.
        if (mark && !element.matches(".sc-record > em, .dr-spot > b") && overhang(box, mark) > 2) found.push(`"${words.at(-1).text}" does not fit its box`);
      }
    }
  }
  words.forEach((a, index) => {
    for (const b of words.slice(index + 1)) {
      const across = Math.min(a.box.right, b.box.right) - Math.max(a.box.left, b.box.left);
      const down = Math.min(a.box.bottom, b.box.bottom) - Math.max(a.box.top, b.box.top);
      if (a.isSticky === b.isSticky && across > 1 && down > 4) found.push(`"${a.text}" overlaps "${b.text}"`);
    }
  });
  for (const value of all("[data-values]").flatMap((result) => split(result.dataset.values))) {
    if (!drawn.has(value)) found.push(`the result names ${value}, which the stage does not show`);
  }
  return [...new Set(found)];
}
