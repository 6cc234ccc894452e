// The first screen of embed.html. An article may have several views, so none downloads the program until it is started.
// This file is served as it is, without bundling.

const page = /** @type {HTMLElement} */ (document.getElementById('page'));
const button = /** @type {HTMLButtonElement} */ (page.querySelector('button'));
const status = /** @type {HTMLElement} */ (page.querySelector('[role=status]'));
const progress = /** @type {HTMLProgressElement} */ (page.querySelector('progress'));

/** Shows the title, the link back and the picture of what the address names. */
function describe() {
  const address = location.hash.slice(1);
  const values = new URLSearchParams(address);
  const heading = /** @type {HTMLElement} */ (page.querySelector('h1'));
  heading.textContent = values.get('title')?.slice(0, 100) || heading.textContent;
  const kept = address.split('&').filter((part) => /^(lesson|step|s|if|release)=/.test(part));
  /** @type {HTMLAnchorElement} */ (page.querySelector('a')).hash = kept.join('&');
  const scene = `${values.get('lesson')}/${values.get('step')}`;
  // Only the published site has pictures, and lists them.
  if (page.dataset.pictures?.split(' ').includes(scene)) {
    const picture = Object.assign(new Image(), { src: `pictures/${scene}.webp`, alt: '' });
    page.querySelector('.em-cover')?.prepend(picture);
  }
}

async function start() {
  button.disabled = true;
  progress.hidden = false;
  progress.value = 0;
  status.textContent = 'Loading the simulator …';
  if (new URLSearchParams(location.hash.slice(1)).has('lesson')) {
    const poster = /** @type {HTMLElement} */ (page.firstElementChild);
    // The view starts without the preview if that fails.
    import('./preview.js').then(({ showPreview }) => showPreview(poster, button)).catch(() => {});
  }

  try {
    const { script = '', module = '', bytes } = page.dataset;
    const [bindings, response] = await Promise.all([import(script), fetch(module)]);
    const counter = new WritableStream({ write: (chunk) => void (progress.value += chunk.length / Number(bytes)) });
    // A failed download is reported once, by the program's own copy of the stream.
    response.clone().body?.pipeTo(counter).catch(() => {});
    await bindings.default({ module_or_path: response });
  } catch (error) {
    status.textContent = `The simulator did not start (${error}). It needs a connection and WebAssembly.`;
    progress.hidden = true;
    button.disabled = false;
  }
}

document.documentElement.dataset.theme = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
describe();
button.addEventListener('click', start);

// Makes the type checker treat this file as the module that it is.
export {};
