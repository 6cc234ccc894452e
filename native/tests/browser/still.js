// Takes the parts of web/still.html from the running home page. `stillEdges` is a function of web/index.html.
window.still = (() => {
  const find = (selector) => document.querySelector(selector);

  // Returns a copy of the element without its `unwanted` parts, and without the attributes that only the program uses.
  function copy(selector, unwanted) {
    const root = find(selector).cloneNode(true);
    root.querySelectorAll(unwanted).forEach((part) => part.remove());
    for (const element of [root, ...root.querySelectorAll("*")]) {
      // Yew does not define their order.
      const attributes = Array.from(element.attributes, ({ name, value }) => [name, value]).sort();
      for (const [name, value] of attributes) {
        element.removeAttribute(name);
        if (/^(title|aria-live|data-part|data-wire)$/.test(name)) continue;
        element.setAttribute(name, name === "data-place" ? "" : value);
      }
    }
    return root;
  }

  function header() {
    const header = copy(".ui-header", "[role=status], [role=listbox]");
    for (const control of header.querySelectorAll(".ui-menu > :not(nav)")) control.inert = true;
    return header.outerHTML;
  }

  // The layout in each window in which `sample` was called, by the window's name.
  const samples = {};

  function sample(name) {
    const layer = copy(".hm-stage > .mo-layer", ".mo-layer > :not(svg), svg > g + g, g:empty");
    const paths = Array.from(layer.querySelectorAll("path"), (path) => path.getAttribute("d").match(/-?[\d.]+/g));
    samples[name] = { layer, paths, edges: stillEdges(find(".hm-stage")), columns: find(".dr-picture").getAttribute("style") };
  }

  // Returns the wires for the windows of `media`, of which `first` and `second` are samples. Each coordinate becomes the
  // index of an edge and the distance from it. An edge that is near in only one of the samples is so by chance.
  function wires(media, first, second) {
    const anchor = (path, position) => {
      const distance = ({ paths, edges }, edge) => Math.round(paths[path][position] - edges[edge]);
      const cost = (edge) => Math.abs(distance(first, edge)) + 10 * Math.abs(distance(first, edge) - distance(second, edge));
      const [edge] = [...first.edges.keys()].filter((edge) => edge % 2 === position % 2).sort((a, b) => cost(a) - cost(b));
      return [edge, distance(first, edge)];
    };

    const { layer, paths } = first;
    layer.removeAttribute("style");
    layer.dataset.media = media;
    for (const [index, path] of layer.querySelectorAll("path").entries()) {
      path.dataset.points = JSON.stringify(paths[index].map((_, position) => anchor(index, position)));
      path.removeAttribute("d");
    }
    return `${layer.outerHTML}\n`;
  }

  // Returns the picture and its sentence.
  function cluster() {
    const { phone, tablet, laptop, desktop } = samples;
    const narration = copy(".hm-narration", ".hide, .hm-switch, .hm-note, .hm-action > *, .mo-layer");
    const stage = narration.querySelector(".hm-stage");
    stage.inert = true;
    stage.innerHTML += `\n${wires("(min-width: 900px)", desktop, laptop)}${wires("(max-width: 899px)", phone, tablet)}`;

    const picture = stage.querySelector(".dr-picture");
    picture.removeAttribute("style");
    Object.assign(picture.dataset, { wide: desktop.columns, narrow: phone.columns });
    return narration.outerHTML.replace(/<div class="(dr-row|hm-)/g, "\n$&");
  }

  // Returns the visible parts that must not move when the cluster starts, each as its name and its box.
  function boxes() {
    const parts = ".ui-header :is(a, label, button), h1, .hm-party, .dr-row, .dr-who, .dr-tile, .dr-tile > b, .hm-label, .mo-wire path, .hm-steps p";
    const action = find(".hm-loading") ?? find(".hm-action .is-primary");
    return [...document.querySelectorAll(parts), action].filter((part) => part.checkVisibility()).map((part) => {
      const { left, top, right, bottom } = part.getBoundingClientRect();
      return [part === action ? "action" : part.classList[0] ?? part.textContent, [left, top, right, bottom]];
    });
  }

  return { sample, header, cluster, boxes };
})();
