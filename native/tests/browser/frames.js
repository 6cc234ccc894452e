// Limits an animation loop to ten frames per second. The page advances by the time between two frames, so it plays at its
// usual speed, but no longer uses a whole core while a test waits. A callback that is not a loop's gets the next frame.
(() => {
  const INTERVAL_MS = 100;
  // The browser's own timer, because `steady` would wait for one that it can see.
  const [request, delay] = [requestAnimationFrame, setTimeout];
  const pending = new Set();
  const lastFrames = new WeakMap();
  let lastId = 0;

  window.requestAnimationFrame = (callback) => {
    const id = ++lastId;
    pending.add(id);
    const run = (now) => {
      if (!pending.delete(id)) return;
      lastFrames.set(callback, now);
      callback(now);
    };

    const waitMs = (lastFrames.get(callback) ?? -Infinity) + INTERVAL_MS - performance.now();
    if (waitMs > 0 && !window.hasAllFrames) delay(() => request(run), waitMs);
    else request(run);
    return id;
  };
  window.cancelAnimationFrame = (id) => void pending.delete(id);
})();
