// Lists the controls of a lesson that a click on their middle would miss, even after scrolling to them, and a main
// button whose text wraps.
() => {
  const found = [];
  const scrolled = new Map();
  const isHit = (control) =>
    [...control.getClientRects()].some(({ x, y, width, height }) =>
      control.contains(document.elementFromPoint(x + width / 2, y + height / 2)),
    );

  for (const control of document.querySelectorAll(".ls-frame :is(button, summary, select, input):not(:disabled)")) {
    if (control.closest(".hide, .skip") || !control.checkVisibility({ visibilityProperty: true }) || isHit(control)) continue;
    for (let outer = control.parentElement; outer; outer = outer.parentElement) {
      if (!scrolled.has(outer)) scrolled.set(outer, [outer.scrollLeft, outer.scrollTop]);
    }
    control.scrollIntoView({ block: "center", behavior: "instant" });
    if (!isHit(control)) found.push(`"${control.ariaLabel ?? control.innerText.trim()}" cannot be hit with the mouse`);
  }

  const main = document.querySelector(".ls-action > .is-primary");
  const text = document.createRange();
  text.selectNodeContents(main);
  const boxes = [...text.getClientRects()].filter((box) => box.height > 0);
  const middle = (box) => box.top + box.height / 2;
  if (boxes.some((box) => Math.abs(middle(box) - middle(boxes[0])) > 6)) found.push(`"${main.innerText.trim()}" takes several lines`);

  scrolled.forEach((position, outer) => outer.scrollTo(...position));
  return found;
}
