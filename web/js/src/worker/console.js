// `console`, `process.stdout` and `process.stderr`, which all write to the program's output.

import { Buffer } from 'buffer';
import { EventEmitter } from 'events';
import { format, inspect } from 'node-inspect-extracted';
import { noteLogged } from './errors.js';
import { nextTick } from './loop.js';
import { print } from './output.js';
import { guarded } from './subset.js';

/** @param {unknown[]} args */
function log(...args) {
  for (const value of args) noteLogged(value);
  print(`${format(...args)}\n`);
}

export const console = guarded('console', {
  log,
  info: log,
  debug: log,
  warn: log,
  error: log,
  /** @type {(value: unknown, options?: object) => void} */
  dir: (value, options) => log(inspect(value, options)),
  /** @type {(condition: unknown, ...args: unknown[]) => void} */
  assert: (condition, ...args) => (condition ? undefined : log('Assertion failed', ...args)),
});

/** @param {string} name */
export function outputStream(name) {
  /**
   * @param {string | Uint8Array} chunk
   * @param {unknown[]} rest An optional encoding, and an optional callback.
   */
  function write(chunk, ...rest) {
    print(typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString());
    const callback = rest.at(-1);
    if (typeof callback === 'function') nextTick(() => callback());
    return true;
  }
  return guarded(name, Object.assign(new EventEmitter(), { write, isTTY: undefined }));
}
