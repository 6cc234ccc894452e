// Lists visible text under 13 px, and whatever extends past the side of a window of this width.
(width) => {
  const found = [];
  const walk = document.createTreeWalker(document.getElementById("page"), NodeFilter.SHOW_TEXT);
  while (walk.nextNode()) {
    const [text, element] = [walk.currentNode.data.trim().slice(0, 30), walk.currentNode.parentElement];
    if (!text || element.closest(".hide, .skip") || !element.checkVisibility({ visibilityProperty: true })) continue;
    const size = parseFloat(getComputedStyle(element).fontSize) * element.currentCSSZoom;
    if (size < 12.99) found.push(`"${text}" is ${size} px`);
  }
  for (const element of document.querySelectorAll(".sc-scene, .sc-card, .sc-placed, .ls-pane, .ls-what-if, .ls-playback > *")) {
    const { left, right } = element.getBoundingClientRect();
    if (left < -1 || right > width + 1) found.push(`.${element.className} spans ${left} to ${right} px`);
  }
  const { scrollWidth } = document.documentElement;
  if (scrollWidth > width) found.push(`the page is ${scrollWidth} px wide`);
  return [...new Set(found)];
}
