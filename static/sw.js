// Keeps the page for times without a network. The page that a server sends is always taken before the one that is kept, so a
// new binary is there at the next load. Only files of the page are kept: whatever a running cluster says goes past this worker.

const HOME = new URL("./", self.location).href;
const PATH = new URL(HOME).pathname;
// One cache per path, because copies of the page on one host would evict each other's files.
const KEPT = PATH === "/" ? "kafka-lab-page" : `kafka-lab-page ${PATH}`;

// What belongs to a page stands in it, under names that change with their content.
const NAMED = /[\w./-]+-[0-9a-f]{16}(?:_bg)?\.\w+/g;
const filesOf = (text) => [...text.matchAll(NAMED)].map(([name]) => new URL(name, HOME).href);

// Modules are large, so only this many of earlier releases stay for open tabs, which need theirs only to start a worker.
const MAX_OLD_MODULES = 2;

// The files that are being loaded, by URL. After a deploy, the page and `keep` request the new module at the same time.
const loading = new Map();

// The cache rejects the lookup when storage is blocked.
const lookUp = (url) => caches.match(url, { cacheName: KEPT }).catch(() => undefined);

// Returns two promises: the `response` for a file, which a reader must clone, and that the file is `stored` in the cache.
function load(url) {
  if (!loading.has(url)) {
    const cached = lookUp(url);
    const response = cached.then((kept) => kept ?? fetch(url));
    const stored = cached.then(async (kept) => kept ?? store(url, await response));
    loading.set(url, { response, stored: stored.finally(() => loading.delete(url)) });
  }
  return loading.get(url);
}

async function store(url, response) {
  if (!response.ok) throw new Error(`${url}: ${response.status}`);
  const cache = await caches.open(KEPT);
  await cache.put(url, response.clone());
}

// Evicts what is not among `files`, the release that the tab `clientId` has loaded.
async function evict(cache, files, clientId) {
  let old = (await cache.keys()).filter(({ url }) => url !== HOME && !files.has(url));

  // Another tab may run an earlier release, whose files the server no longer has.
  const tabs = await self.clients.matchAll({ includeUncontrolled: true });
  if (tabs.some(({ id, url }) => id !== clientId && url.startsWith(HOME))) {
    old = old.filter(({ url }) => url.endsWith(".wasm")).slice(0, -MAX_OLD_MODULES);
  }
  await Promise.all(old.map((request) => cache.delete(request)));
}

// Keeps a page with all that belongs to it. The page comes last: one that is there is whole.
async function keep(page, clientId) {
  const cache = await caches.open(KEPT);
  const files = new Set(filesOf(await page.clone().text()));
  // Another program may serve another page here one day: it does not take the place of this one.
  if (files.size === 0) return;

  await Promise.all([...files].map((file) => load(file).stored));
  await cache.put(HOME, page);
  await evict(cache, files, clientId);
}

async function open(event) {
  try {
    const page = await fetch(event.request);
    if (page.ok) event.waitUntil(keep(page.clone(), event.resultingClientId).catch(() => {}));
    return page;
  } catch (error) {
    return (await caches.match(HOME, { cacheName: KEPT })) ?? Promise.reject(error);
  }
}

async function download(event) {
  if (!event.request.url.endsWith(".wasm")) return fetch(event.request);

  const { response, stored } = load(event.request.url);
  event.waitUntil(stored.catch(() => {}));
  return (await response).clone();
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
    event.respondWith(lookUp(url).then((kept) => kept ?? download(event)));
  }
});
