// Replaces the page's clock with one that only `clock.step` advances, so that a recording is the same on every machine.
(() => {
  const real = { request: requestAnimationFrame, cancel: cancelAnimationFrame, now: Date.now };
  const [callbacks, started] = [new Map(), Date.now()];
  let [now, lastId] = [0, 0];
  window.requestAnimationFrame = (callback) => (callbacks.set(++lastId, callback), lastId);
  window.cancelAnimationFrame = (id) => callbacks.delete(id);
  // The page drops simulated time when a frame computes for too long by this clock.
  Date.now = () => started + now;

  window.clock = {
    async step(ms) {
      now += ms;
      const due = [...callbacks.values()];
      callbacks.clear();
      due.forEach((callback) => callback(now));
      await steady.drawn();
      for (const animation of document.getAnimations()) {
        const time = animation.playState === "paused" ? animation.currentTime + ms : 0;
        if (animation.playState === "finished") continue;
        if (time >= animation.effect.getComputedTiming().endTime) animation.finish();
        else (animation.pause(), (animation.currentTime = time));
      }
    },
    // Resolves once the browser has laid out a frame, in which the page's clock does not advance.
    painted: () => new Promise((next) => real.request.call(window, () => setTimeout(next))),
    release() {
      [window.requestAnimationFrame, window.cancelAnimationFrame, Date.now] = [real.request, real.cancel, real.now];
    },
  };
})();
