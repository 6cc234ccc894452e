// Reloads a document of `kafka-lab lesson serve` once there is a new good version of its lessons. On the teacher's own
// machine, it also shows the mistakes that hold a version back.
(async (shown) => {
  const isTeacher = /^(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])$/.test(location.hostname);
  const create = (tag, properties) => Object.assign(document.createElement(tag), properties);
  const panel = create("aside", { className: "ls-mistakes", ariaLabel: "Mistakes" });
  const list = create("pre", { role: "alert", tabIndex: 0 });
  const hide = create("button", { className: "ui-button", textContent: "Hide", onclick: () => panel.remove() });
  panel.append(create("b", { textContent: "This edit has a mistake. Learners keep the last good version." }), hide, list);

  const read = async (file) => {
    const response = await fetch(file);
    if (!response.ok) throw new Error(response.statusText);
    return response.text();
  };

  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, 500));
    try {
      if ((await read("version.json")) !== shown) return location.reload();

      const mistakes = isTeacher ? await read("mistakes.txt") : "";
      if (mistakes === list.textContent) continue;
      list.textContent = mistakes;
      if (mistakes) document.body.append(panel);
      else panel.remove();
    } catch {
      // The server has stopped, and may be started again.
    }
  }
})(document.currentScript.dataset.version);
