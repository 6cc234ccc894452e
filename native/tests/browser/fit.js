// What does not fit on the page as it is: texts of the stage over each other, and what one presses, or facts, cut off. What is scrolled to
// fits, but the stage itself is not scrolled sideways.
(() => {
  const found = [];
  const isShown = (e) => e.checkVisibility({ checkOpacity: true, checkVisibilityCSS: true }) && !e.closest(".hide, .skip");
  const nameOf = (e) => (e.getAttribute("aria-label") || e.innerText || e.tagName).trim().replace(/\s+/g, " ").slice(0, 40);
  const inside = (a, b) => ({
    left: Math.max(a.left, b.left), top: Math.max(a.top, b.top), right: Math.min(a.right, b.right), bottom: Math.min(a.bottom, b.bottom),
  });
  // The part of a box that nothing around it hides, and whether one can scroll to the rest.
  const seen = (rect, element) => {
    let [box, scrolls] = [{ left: rect.left, top: rect.top, right: rect.right, bottom: rect.bottom }, false];
    for (let e = element; e && e !== document.documentElement; e = e.parentElement) {
      const { overflowX, overflowY } = getComputedStyle(e);
      if (overflowX === "visible" && overflowY === "visible") continue;
      box = inside(box, e.getBoundingClientRect());
      scrolls ||= /auto|scroll/.test(overflowX) && e.scrollWidth > e.clientWidth + 1;
    }
    return { box, scrolls };
  };

  const texts = [];
  const walk = document.createTreeWalker(document.querySelector("#cluster"), NodeFilter.SHOW_TEXT);
  while (walk.nextNode()) {
    const node = walk.currentNode;
    if (!node.data.trim() || !isShown(node.parentElement)) continue;
    const range = document.createRange();
    range.selectNodeContents(node);
    for (const rect of range.getClientRects()) {
      const { box } = seen(rect, node.parentElement);
      if (box.right - box.left > 2 && box.bottom - box.top > 4) texts.push({ node, box, text: node.data.trim().slice(0, 30) });
    }
  }
  texts.forEach((a, i) => {
    for (const b of texts.slice(i + 1)) {
      const both = inside(a.box, b.box);
      // Messages pass each other on their way, and over what is written on it: they are opaque, and soon gone.
      const travels = (text, what) => text.node.parentElement.closest(what);
      if (travels(a, ".mo-flight") || travels(b, ".mo-flight")) continue;
      // Letters do not fill their box: lines that stand close touch by some pixels.
      if (a.node !== b.node && both.right - both.left > 2 && both.bottom - both.top > 5) found.push(`"${a.text}" lies over "${b.text}"`);
    }
  });

  for (const e of document.querySelectorAll("button, a, input, select, textarea")) {
    const rect = e.getBoundingClientRect();
    if (!isShown(e) || rect.width < 2) continue;
    const { box, scrolls } = seen(rect, e);
    const [width, height] = [box.right - box.left, box.bottom - box.top];
    // A card holds what belongs to it.
    const card = e.closest(".dr-card")?.getBoundingClientRect();
    if (card && rect.right > card.right + 1) found.push(`${nameOf(e)} stands out of its card`);
    const cut = rect.width - width > 2 && width > 1 && height > 1 && !scrolls;
    if (box.right > innerWidth + 1 || box.left < -1 || cut) found.push(`${nameOf(e)} is cut off`);
    if (e.matches("button") && e.scrollWidth > e.clientWidth + 2 && getComputedStyle(e).overflowX !== "visible") found.push(`the words of ${nameOf(e)} are cut off`);
  }

  for (const e of document.querySelectorAll(".facts > div")) {
    if (isShown(e) && e.scrollWidth > e.clientWidth + 1) found.push(`the fact "${nameOf(e)}" is cut off`);
  }

  const { scrollWidth, scrollHeight } = document.documentElement;
  // On a phone, a lesson's tools follow the picture, and the page scrolls.
  if (scrollWidth > innerWidth + 1 || (innerWidth >= 900 && scrollHeight > innerHeight + 1)) found.push(`the page is ${scrollWidth} x ${scrollHeight} pixels large`);
  const stage = document.querySelector("#cluster .cl-stage");
  if (stage && stage.scrollWidth > stage.clientWidth + 1) found.push(`the stage is ${stage.scrollWidth} pixels wide and has ${stage.clientWidth}`);
  return [...new Set(found)];
})()
