// Reports the errors of the program with their place in its code, so that the editor can mark the line.

import { isCodingMistake } from '../errors.js';
import { emit } from './output.js';
import { placesOf } from './stack.js';

/** A program that fails in a loop must not use up the outputs of a step. */
const MAX_REPORTS = 20;
const MAX_MESSAGE_CHARS = 400;
const MAX_CAUSES = 4;

let reports = 0;
/** @type {unknown} The error that the program logged last. */
let logged;

/**
 * Reports an error that the program did not handle, or the first of its causes that came from a line of the program.
 * @param {unknown} thrown
 */
export function reportError(thrown) {
  if (!(thrown instanceof Error) || reports >= MAX_REPORTS) return;

  /** @type {unknown} */
  let error = thrown;
  for (let depth = 0; error instanceof Error && depth < MAX_CAUSES; depth++) {
    const [place] = placesOf(error);
    if (place) return report(error, place);
    error = error.cause;
  }

  // The grader's verdict explains a failed request better than the client's error does.
  if (!isFailedRequest(thrown)) report(thrown, '');
}

/**
 * @param {Error} error
 * @param {string} place Empty if it is unknown.
 */
function report(error, place) {
  const [, line = 0, column = 0] = place.split(':').map(Number);
  reports++;
  emit({ type: 'error', line, column, name: String(error.name), message: String(error.message).slice(0, MAX_MESSAGE_CHARS) });
}

/** @param {Error} error */
function isFailedRequest({ name, cause }) {
  const isInvalidArgument = name === 'KafkaJSNonRetriableError' && !cause;
  return String(name).startsWith('KafkaJS') && !isInvalidArgument;
}

/**
 * Notes a value that the program printed. A logged error may have been handled, unless it is a coding mistake.
 * @param {unknown} value
 */
export function noteLogged(value) {
  if (!(value instanceof Error)) return;
  if (isCodingMistake({ name: value.name, message: String(value.message) })) reportError(value);
  else logged = value;
}

/** Reports the error that was logged last, as the reason for an exit with a failure. */
export function reportLogged() {
  reportError(logged);
}

/**
 * Returns `handler` with its errors reported. KafkaJS catches them, and at most logs them as JSON.
 * @template {(payload: any) => Promise<void>} T
 * @param {T | undefined} handler
 * @returns {T | undefined}
 */
export function watched(handler) {
  if (typeof handler !== 'function') return handler;
  /** @type {(payload: unknown) => Promise<void>} */
  const wrapper = async (payload) => {
    try {
      await handler(payload);
    } catch (error) {
      reportError(error);
      throw error;
    }
  };
  return /** @type {T} */ (wrapper);
}
