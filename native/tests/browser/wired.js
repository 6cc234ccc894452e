// Scrubs through a directed step that has started. Lists each travelling record that takes a detour between rows or is
// appended across its log's name or records, each that leaves the wires of another picture or crosses a part there, each wire
// that runs outside the rows and their actors, and each countdown that covers a name.
async () => {
  const PARTS = ".dr-part, .dr-queue, .dr-tally, .sy-part, .sc-card";
  const WIRES = ".mo-wire > .mo-line, .dr-links path, .sc-wires path";
  // A hop takes at least 600 ms, so this meets every hop in a step of up to 20 s.
  const STEP_PERCENT = 3;
  const STEP_PX = 4;
  const TOLERANCE_PX = 5;
  // A tile is higher than the gap between two rows, and so may reach into a part's padding.
  const BRUSH_PX = 16;
  // A way with one corner is at most 1.42 times as long as the straight one.
  const DETOUR = { ratio: 1.5, px: 160 };

  const found = new Set();
  const stage = document.querySelector(".dr-stage");
  const all = (selector, root = stage) => [...root.querySelectorAll(selector)];
  const shown = (selector, root) => all(selector, root).filter((it) => it.checkVisibility({ visibilityProperty: true }));
  const name = (element) => `"${element.innerText.trim().replace(/\s+/g, " ").slice(0, 20)}"`;
  const isNear = (a, b) => Math.abs(a.x - b.x) <= TOLERANCE_PX && Math.abs(a.y - b.y) <= TOLERANCE_PX;
  const holds = (box, { x, y }, margin) => box.left - margin <= x && x <= box.right + margin && box.top - margin <= y && y <= box.bottom + margin;
  const overlap = (a, b) => Math.min(Math.min(a.right, b.right) - Math.max(a.left, b.left), Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top));
  const boxed = (element) => ({ element, box: element.getBoundingClientRect() });
  const points = (path, matrix) => {
    const length = path.getTotalLength();
    const count = Math.ceil((length * Math.max(matrix.a, matrix.d)) / STEP_PX) || 1;
    return Array.from({ length: count + 1 }, (_, at) => matrix.transformPoint(path.getPointAtLength((length * at) / count)));
  };
  const measured = new Map();
  const course = (wire) => {
    const { a, d, e, f } = wire.getScreenCTM();
    const key = [wire.getAttribute("d"), a, d, e, f].join();
    if (!measured.has(key)) measured.set(key, points(wire, new DOMMatrix([a, 0, 0, d, e, f])));
    return measured.get(key);
  };

  // Between rows, a record may pass a sibling. It takes the short way, and lands on no other record.
  const checkShortWay = (record, way) => {
    const distance = (a, b) => Math.hypot(a.x - b.x, a.y - b.y);
    const [start, end] = [way[0], way.at(-1)];
    const length = way.slice(1).reduce((sum, point, at) => sum + distance(point, way[at]), 0);
    if (length > DETOUR.ratio * distance(start, end) + DETOUR.px) found.add(`${record} takes a detour`);

    const log = shown(".dr-log").map(boxed).find(({ box }) => holds(box, end, 0));
    for (const { element, box } of log ? shown(":scope > .dr-head .dr-who, .dr-tile:not(.is-empty)", log.element).map(boxed) : []) {
      const isLevel = (point) => holds(box, point, 0) && Math.abs(point.y - end.y) < TOLERANCE_PX;
      if (!holds(box, end, 0) && way.some(isLevel)) found.add(`${record} is appended across ${name(element)}`);
    }
    return [];
  };

  // Returns the parts that the record has nothing to do with.
  const checkWay = (record, way) => {
    const parts = shown(PARTS).map(boxed);
    const [start, end] = [way[0], way.at(-1)];
    // A record passes through the partitioner on purpose.
    const isOwn = ({ element, box }) => holds(box, start, 2) || holds(box, end, 2) || element.matches('[data-part="partitioner"], [data-part^="key:"]');
    const own = parts.filter(isOwn);
    const others = parts.filter((part) => !own.includes(part));
    for (const { element, box } of others) {
      if (way.some((point) => holds(box, point, -2))) found.add(`${record} crosses ${name(element)}`);
    }

    const ends = own.filter((outer) => !own.some((inner) => inner !== outer && outer.element.contains(inner.element)) || !holds(outer.box, start, 2) || !holds(outer.box, end, 2));
    const wired = shown(WIRES).flatMap(course);
    const isCarried = (point) => ends.some(({ box }) => holds(box, point, 2)) || wired.some((other) => isNear(point, other));
    if (!way.every(isCarried)) found.add(`${record} travels without a wire`);
    return others;
  };

  const checked = new Map();
  const checkLayer = (layer) => {
    const { x, y, width } = layer.getBoundingClientRect();
    const zoom = width / layer.offsetWidth;
    const position = (it) => ({ x: parseFloat(it.style.getPropertyValue("--x")), y: parseFloat(it.style.getPropertyValue("--y")) });
    for (const trail of all(".mo-trail [stroke-dasharray]", layer)) {
      // A layer may hide its trails, and only a rendered path can be measured in place.
      const path = trail.cloneNode();
      const now = path.getPointAtLength(parseFloat(path.getAttribute("stroke-dasharray")));
      const record = all(".mo-flight.is-record", layer).find((it) => isNear(position(it), now));
      if (!record) continue;

      const [key, label] = [path.getAttribute("d"), `the record ${name(record)}`];
      const check = layer.matches(".is-step") ? checkShortWay : checkWay;
      if (!checked.has(key)) checked.set(key, check(label, points(path, new DOMMatrix([zoom, 0, 0, zoom, x, y]))));
      for (const { element } of checked.get(key)) {
        if (overlap(boxed(record).box, boxed(element).box) > BRUSH_PX) found.add(`${label} covers ${name(element)}`);
      }
    }
  };

  const checkMargins = () => {
    const parts = shown(".dr-row, .dr-actor, .dr-side").map((part) => part.getBoundingClientRect());
    const [left, right] = [Math.min(...parts.map((it) => it.left)), Math.max(...parts.map((it) => it.right))];
    for (const { box } of shown(".is-step .mo-line").map(boxed)) {
      if (box.left < left - 1 || box.right > right + 1) found.add("a wire runs in the margin");
    }
  };

  const checkCountdown = ({ box: a }) => {
    for (const { element, box: b } of shown(".dr-actor, .dr-who > b, .dr-tile > b, .dr-flag, .dr-offset, .sc-card").map(boxed)) {
      if (overlap(a, b) > TOLERANCE_PX) found.add(`a countdown covers ${name(element)}`);
    }
  };

  const slider = document.querySelector("[aria-label=Time]");
  for (let percent = 1; percent <= 100 && slider && !slider.disabled; percent += STEP_PERCENT) {
    slider.value = percent;
    slider.dispatchEvent(new Event("input", { bubbles: true }));
    await steady.drawn();
    all(".mo-layer").forEach(checkLayer);
    checkMargins();
    all(".is-countdown").map(boxed).forEach(checkCountdown);
  }
  return [...found];
}
