// Plays a directed step on the stepped clock. Lists each record that appears in a log or a lane without having been seen on
// its way there.
async () => {
  const TICK_MS = 250;
  const found = new Set();
  const all = (selector) => [...document.querySelectorAll(selector)];
  const holds = (box, { x, y }) => box.left <= x && x <= box.right && box.top <= y && y <= box.bottom;
  const distance = (a, b) => Math.hypot(a.x - b.x, a.y - b.y);

  const records = () =>
    new Map(
      all(".dr-log .dr-tile:not(.is-empty), .dr-deed:not(.is-unknown)").map((mark) => [
        `column ${mark.style.gridColumnStart - 2} of ${mark.closest(".dr-row").dataset.place}`,
        mark.getBoundingClientRect(),
      ]),
    );
  // The destinations of the ways on which a tile is drawn apart from both ends.
  const destinations = () => {
    const boxes = all(".mo-flight.is-tile").map((tile) => tile.getBoundingClientRect());
    return all(".mo-trail [stroke-dasharray]").flatMap((way) => {
      const lengths = [0, parseFloat(way.getAttribute("stroke-dasharray")), way.getTotalLength()];
      const [from, now, to] = lengths.map((length) => way.getPointAtLength(length).matrixTransform(way.getScreenCTM()));
      const isBetween = Math.min(distance(from, now), distance(now, to)) > lengths[2] / 10;
      return isBetween && boxes.some((box) => holds(box, now)) ? [to] : [];
    });
  };

  const play = document.querySelector(".ls-play");
  play.click();
  await steady.drawn();
  if (!play.disabled && play.ariaLabel !== "Pause") return ["the step does not play"];

  // The step's action may resume a broker, in whose socket records have been waiting.
  for (const ms of [0, TICK_MS]) await clock.step(ms);
  const reached = [];
  let before = records();
  while (play.ariaLabel === "Pause") {
    await clock.step(TICK_MS);
    const now = records();
    for (const [name, box] of now) {
      if (!before.has(name) && !reached.some((point) => holds(box, point))) found.add(`a record jumps into ${name}`);
    }
    before = now;
    reached.push(...destinations());
  }
  return [...found];
}
