// The errors for features that the browser does not support.

import { outsideSubset } from '../limits.js';
import { reportError } from './errors.js';
import { notice } from './output.js';

/** Properties that `await`, `JSON.stringify`, `util.inspect` and module loaders look for on any object. */
const PROBES = new Set(['then', 'toJSON', 'inspect', 'href', '__esModule']);

/**
 * Throws the error for `feature`. The message is also printed, because a retry loop could hide it.
 * @param {string} feature
 * @returns {never}
 */
export function unsupported(feature) {
  const message = outsideSubset(feature);
  const error = new Error(message);
  notice(message);
  reportError(error);
  throw error;
}

/**
 * Returns a view of `object` in which reading a missing property throws.
 * @template {object} T
 * @param {string} name
 * @param {T} object
 * @returns {T}
 */
export function guarded(name, object) {
  return new Proxy(object, {
    get(target, key, receiver) {
      if (typeof key === 'string' && !(key in target) && !PROBES.has(key)) unsupported(`${name}.${key}`);
      return Reflect.get(target, key, receiver);
    },
  });
}
