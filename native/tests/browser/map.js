// Lists what the map draws misleadingly: replicas of a partition whose offsets do not line up, a consumer's wire that lies
// on a follower's, and a wire of records that passes through a name or along the window's edge.
() => {
  const STEP_PX = 3;
  // Two wires may cross, which takes a few points.
  const MAX_SHARED_POINTS = 4;
  const EDGE_PX = 10;

  const found = new Set();
  const all = (selector, root = document) => [...root.querySelectorAll(selector)];
  const course = (wire) => {
    const count = Math.ceil(wire.getTotalLength() / STEP_PX);
    return Array.from({ length: count + 1 }, (_, at) => wire.getPointAtLength(at * STEP_PX).matrixTransform(wire.getScreenCTM()));
  };
  const points = (kind) => all(`.mo-wire${kind} > .mo-line`).flatMap(course);

  const places = new Map();
  for (const cell of all(".mp-cell:not(:has(.is-shortened))")) {
    for (const tile of all(".mp-tile", cell)) {
      const record = `offset ${tile.dataset.record} of ${cell.dataset.part.match(/:(.*)@/)[1]}`;
      const place = tile.getBoundingClientRect().left - cell.getBoundingClientRect().left;
      if (Math.abs(place - (places.get(record) ?? place)) > 2) found.add(`${record} is in different places`);
      places.set(record, place);
    }
  }

  const copies = points(".is-copy");
  const shared = points(".is-read").filter((a) => copies.some((b) => Math.hypot(a.x - b.x, a.y - b.y) < 2));
  if (shared.length > MAX_SHARED_POINTS) found.add("a consumer's wire lies on a follower's");

  const records = points(":not(.is-control)");
  if (records.some(({ x }) => x < EDGE_PX || x > innerWidth - EDGE_PX)) found.add("a wire runs along the window's edge");
  for (const name of all(".cl-picture :is(.dr-who > :is(b, small), .mp-label > :is(b, small))")) {
    const text = document.createRange();
    text.selectNodeContents(name);
    const holds = (box) => records.some(({ x, y }) => box.left < x && x < box.right && box.top + 2 < y && y < box.bottom - 2);
    if ([...text.getClientRects()].some(holds)) found.add(`a wire crosses "${name.textContent}"`);
  }
  return [...found];
}
