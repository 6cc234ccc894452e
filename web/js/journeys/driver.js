// Starts a browser, and sends it the commands of W3C WebDriver.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, openSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TIMEOUT_MS, waitFor } from './wait.js';

/** @typedef {(method: string, path: string, body?: object) => Promise<any>} Send */

/** The directory of the browsers' logs and screenshots. */
export const OUTPUT = new URL('../../../target/journeys/', import.meta.url);

/**
 * Perl that runs a command in a process group of its own, so that one signal also ends the browser and its display.
 * Node's `detached` would also start a session. Linux divides the CPU equally among sessions whatever their priority, and
 * a browser that is short of CPU takes a challenge's step for an endless loop.
 */
const IN_NEW_GROUP = 'setpgrp; exec @ARGV or die "cannot start $ARGV[0]: $!\\n"';

/**
 * Returns the driver's command and the session's capabilities. The browser's background services resolve no host names.
 * @param {string} browser
 */
function configuration(browser) {
  switch (browser) {
    case 'firefox': {
      const binary = realpathSync(execFileSync('which', ['firefox-esr'], { encoding: 'utf8' }).trim());
      const options = { binary, args: ['-headless'], prefs: { 'network.dns.disabled': true, 'network.proxy.type': 0 } };
      return { command: ['geckodriver', '--websocket-port=0'], capabilities: { 'moz:firefoxOptions': options } };
    }
    case 'webkit': {
      const display = ['xvfb-run', '--auto-servernum', '--server-args=-screen 0 1440x1000x24'];
      // Both WebAssembly interpreters of WebKitGTK 2.50 are faulty on x86-64. IPInt, the default, can crash.
      // In LLInt, the fallback, the signal with which WebKit suspends a thread can overwrite local variables.
      const compilersOnly = ['JSC_useWasmIPInt=false', 'JSC_useWasmLLInt=false'];
      return { command: [...display, 'env', ...compilersOnly, 'WebKitWebDriver'], capabilities: {} };
    }
    case 'chromium': {
      const args = ['--headless', '--disable-gpu', '--disable-dev-shm-usage', '--no-proxy-server'];
      args.push('--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1');
      if (process.getuid?.() === 0) args.push('--no-sandbox');
      return { command: ['chromedriver'], capabilities: { 'goog:chromeOptions': { args } } };
    }
    default:
      throw new Error(`Unknown browser ${browser}. Choose firefox, webkit or chromium.`);
  }
}

/**
 * Starts `browser` with an empty profile. It ends with this process at the latest.
 * @param {string} browser
 * @returns {Promise<{ version: string, send: Send }>}
 */
export async function startSession(browser) {
  const { command, capabilities } = configuration(browser);
  const port = await freePort();
  const home = mkdtempSync(join(tmpdir(), 'journeys-'));
  const env = { PATH: process.env.PATH, HOME: home, TMPDIR: home, LANG: 'C.UTF-8', NO_AT_BRIDGE: '1' };

  mkdirSync(OUTPUT, { recursive: true });
  const logFile = new URL(`${browser}.log`, OUTPUT);
  const log = openSync(logFile, 'w');

  const driver = spawn('perl', ['-e', IN_NEW_GROUP, ...command, `--port=${port}`], { env, stdio: ['ignore', log, log] });
  await once(driver, 'spawn');
  driver.once('exit', () => {
    throw new Error(`The driver of ${browser} has exited. Its log has:\n${readFileSync(logFile, 'utf8')}`);
  });
  process.once('exit', () => {
    try {
      process.kill(-Number(driver.pid));
    } catch {
      // The whole group has already exited.
    }

    try {
      rmSync(home, { recursive: true, force: true, maxRetries: 5 });
    } catch (error) {
      console.warn(`${home} was not removed: ${error}`);
    }
  });

  const url = `http://127.0.0.1:${port}`;
  await waitFor(`${command.join(' ')} to start`, () => request('GET', `${url}/status`));
  const alwaysMatch = { ...capabilities, timeouts: { script: TIMEOUT_MS } };
  const session = await request('POST', `${url}/session`, { capabilities: { alwaysMatch } });
  return {
    version: session.capabilities.browserVersion,
    send: (method, path, body) => request(method, `${url}/session/${session.sessionId}${path}`, body),
  };
}

/** @type {Send} */
async function request(method, url, body) {
  // A driver may close an idle connection just as it is used again.
  const headers = { 'content-type': 'application/json', connection: 'close' };
  const response = await fetch(url, { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(2 * TIMEOUT_MS) });
  const { value } = await response.json();
  if (!response.ok) throw new Error(`${value.error}: ${value.message}`);
  return value;
}

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  await once(server.close(), 'close');
  return port;
}
