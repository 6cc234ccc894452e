// Keeps the page for times without a network. The page that a server sends is always taken before the one that is kept, so a
// new binary is there at the next load. Only files of the page are kept: whatever a running cluster says goes past this worker.

const HOME = new URL("./", self.location).href;
const PATH = new URL(HOME).pathname;
// One cache per path, because copies of the page on one host would evict each other's files.
const KEPT = PATH === "/" ? "kafka-lab-page" : `kafka-lab-page ${PATH}`;

// What belongs to a page stands in it, under names that change with their content.
const NAMED = /[\w./-]+-[0-9a-f]{16}(?:_bg)?\.\w+/g;
const filesOf = (text) => [...text.matchAll(NAMED)].map(([name]) => new URL(name, HOME).href);

// Keeps a page with all that belongs to it. The page comes last: one that is there is whole.
async function keep(page) {
  const cache = await caches.open(KEPT);
  const files = new Set(filesOf(await page.clone().text()));
  // Another program may serve another page here one day: it does not take the place of this one.
  if (files.size === 0) return;
  const get = async (file) => {
    if (await cache.match(file)) return;
    const answer = await fetch(file);
    if (!answer.ok) throw new Error(`${file}: ${answer.status}`);
    await cache.put(file, answer);
  };
  await Promise.all([...files].map(get));
  await cache.put(HOME, page);
  const old = (await cache.keys()).filter(({ url }) => url !== HOME && !files.has(url));
  await Promise.all(old.map((request) => cache.delete(request)));
}

async function open(event) {
  try {
    const page = await fetch(event.request);
    if (page.ok) event.waitUntil(keep(page.clone()).catch(() => {}));
    return page;
  } catch (error) {
    return (await caches.match(HOME, { cacheName: KEPT })) ?? Promise.reject(error);
  }
}

self.addEventListener("install", (event) => {
  self.skipWaiting();
  event.waitUntil(fetch(HOME, { cache: "no-cache" }).then(keep));
});

self.addEventListener("activate", (event) => event.waitUntil(self.clients.claim()));

self.addEventListener("fetch", (event) => {
  const { method, mode, url } = event.request;
  const { origin, pathname, hash } = new URL(url);
  if (method !== "GET" || origin !== self.location.origin) return;
  if (mode === "navigate") {
    // A running cluster is there, or it is not.
    if ([PATH, `${PATH}index.html`].includes(pathname) && !hash.startsWith("#live")) event.respondWith(open(event));
  } else if (pathname.match(NAMED)) {
    // The cache rejects the lookup when storage is blocked.
    const cached = caches.match(url, { cacheName: KEPT }).catch(() => undefined);
    event.respondWith(cached.then((kept) => kept ?? fetch(event.request)));
  }
});
