// The browser's side of scenes.rs. It runs before the page's own scripts.
(() => {
  const request = requestAnimationFrame;
  let requested = 0;
  window.requestAnimationFrame = (callback) => (requested++, request(callback));
  const frame = () => new Promise((next) => request(next));
  const sleep = (ms) => new Promise((next) => setTimeout(next, ms));
  const find = (selector) => document.querySelector(selector);
  const control = (name) => find(`button[aria-label=${name}]`);

  // Resolves after the first frame that shows the selector has been painted.
  async function painted(selector) {
    const limit = performance.now() + 30000;
    do {
      if (performance.now() > limit) throw new Error(`${location.hash}: ${selector} did not appear`);
      await frame();
    } while (!find(selector));
    await sleep(0);
  }

  const firstScreen = painted("#cluster .hm-stage").then(() => {
    const loaded = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")];
    const bytes = loaded.reduce((sum, entry) => sum + entry.encodedBodySize, 0);
    return { ms: Math.round(performance.now()), bytes };
  });

  // Milliseconds from following a link on the course page until the lesson or question is painted.
  async function open(address) {
    location.hash = "course=all";
    await painted("nav[aria-label=Lessons] a[href='#lesson=acks']");
    while (find("#cluster")) await frame();
    await sleep(100);
    const start = performance.now();
    location.hash = address;
    await painted(address.startsWith("question=") ? "form[aria-label=Question]" : "[aria-label=Lesson] h1");
    return Math.round(performance.now() - start);
  }

  // Opens a scenario in the Sandbox, and shows it in a scene, or whole if that is empty.
  async function openScene(scene, scenario) {
    location.hash = "course=all";
    while (find("#cluster")) await frame();
    location.hash = `scenario=${encodeURIComponent(scenario)}`;
    await painted("select[aria-label=Scene]");
    const select = find("select[aria-label=Scene]");
    select.value = scene;
    select.dispatchEvent(new Event("change", { bubbles: true }));
    await painted(`[data-scene=${scene || "cluster"}]`);
  }

  // Gives the first control of a free step another value.
  function changeControl() {
    const input = find(".dr-knob input:not(:checked)");
    if (input.type === "radio") return input.click();
    if (input.type === "text") input.value = input.value === "ana" ? "bob" : "ana";
    else input.value = input.value === input.max ? input.min : input.max;
    input.dispatchEvent(new Event("change", { bubbles: true }));
  }

  // Milliseconds from changing a control of the free step on screen until its result is painted.
  async function tryOnce() {
    await painted(".dr-knob");
    const start = performance.now();
    changeControl();
    await painted(".dr-status b");
    return Math.round(performance.now() - start);
  }

  // Keeps the scene playing. In a lesson it takes the steps, so that there is something to draw.
  function keepPlaying() {
    const primary = find(".ls-action > .is-primary");
    if (!primary) return find("select[aria-label=Scene]") && control("Play")?.click();
    if (find(".ls-summary")) return find(".ls-play[aria-label=Play]")?.click();
    if (primary.textContent.startsWith("Pause")) return;
    const inPicture = find(".dr-press:not(.is-reserved)");
    if (inPicture) return inPicture.click();
    if (primary.textContent.startsWith("Change a setting")) return changeControl();
    if (primary.ariaDisabled !== "true" && !("asks" in primary.dataset)) return primary.click();
    (find("form[aria-label=Question] input") ?? find(".ls-help button"))?.click();
  }

  // Measures six seconds of playing from the first flight on, and then one second of pause.
  async function play() {
    const [gaps, limit] = [[], performance.now() + 60000];
    let [total, flying] = [0, 0];
    for (let last = await frame(); total < 6000 && last < limit; ) {
      const isPlaying = control("Pause");
      if (!isPlaying) keepPlaying();
      const now = await frame();
      if (isPlaying && (gaps.length || find(".mo-flight"))) {
        gaps.push(now - last);
        total += now - last;
        flying += find(".mo-flight") ? 1 : 0;
      }
      last = now;
    }
    if (!gaps.length) throw new Error(`${location.hash}: the scene drew no flight`);
    control("Pause")?.click();
    await sleep(500);
    const before = requested;
    await sleep(1000);
    gaps.sort((a, b) => a - b);
    return {
      rate: +((1000 * gaps.length) / total).toFixed(1),
      p95: +gaps[Math.floor(gaps.length * 0.95)].toFixed(1),
      flying: Math.round((100 * flying) / gaps.length),
      paused: requested - before,
    };
  }

  window.bench = { firstScreen, open, openScene, play, sleep, tryOnce };
})();
