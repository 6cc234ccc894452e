// A static host for the page, which counts downloads, and can delay the module, deploy a release and go offline.

import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const DIRECTORY = process.env.JOURNEY_PAGE ?? fileURLToPath(new URL('../../../target/page', import.meta.url));
const PREFIX = '/lab/';

/** @type {Record<string, string>} */
const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml', '.wasm': 'application/wasm' };

export class Host {
  url = '';
  moduleDownloads = 0;
  files = new Map(readdirSync(DIRECTORY).map((name) => [name, readFileSync(join(DIRECTORY, name))]));
  #deploys = 0;
  #moduleGate = Promise.resolve();
  #server = createServer((request, response) => this.#respond(request, response));

  /** Listens on a free port. The browser therefore sees a new origin, for which it has stored nothing. */
  async start() {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    const { port } = /** @type {import('node:net').AddressInfo} */ (this.#server.address());
    this.url = `http://127.0.0.1:${port}${PREFIX}`;
  }

  stop() {
    this.#server.close().closeAllConnections();
  }

  /** Delays the module until the returned function is called. */
  holdModule() {
    let release = () => {};
    this.#moduleGate = new Promise((resolve) => (release = resolve));
    return release;
  }

  /**
   * Gives the files that match `pattern` a new hash, and returns it. Their old names are no longer served.
   * @param {RegExp} pattern
   */
  deploy(pattern) {
    this.#deploys++;
    const hash = String(this.#deploys).padStart(16, '0');

    let index = String(this.files.get('index.html'));
    for (const [name, content] of [...this.files].filter(([name]) => pattern.test(name))) {
      const renamed = name.replace(/\w{16}(?=\.)/, hash);
      this.files.delete(name);
      this.files.set(renamed, content);
      index = index.replaceAll(name, renamed);
    }
    this.files.set('index.html', Buffer.from(index));
    return hash;
  }

  /**
   * @param {import('node:http').IncomingMessage} request
   * @param {import('node:http').ServerResponse} response
   */
  async #respond(request, response) {
    const name = new URL(String(request.url), this.url).pathname.replace(/\/$/, '/index.html').replace(PREFIX, '');
    if (name.endsWith('.wasm')) {
      this.moduleDownloads++;
      await this.#moduleGate;
    }

    // The HTTP cache would hide a second download or a missing file, but a browser may evict from it at any time.
    const headers = { 'cache-control': 'no-store', 'content-type': TYPES[extname(name)] ?? 'application/octet-stream' };
    response.writeHead(this.files.has(name) ? 200 : 404, headers).end(this.files.get(name));
  }
}
