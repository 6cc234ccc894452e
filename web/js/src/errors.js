// How an error of the program travels from the runtime to the editor, and which errors are mistakes in the code.

import { outsideSubset } from './limits.js';

/** The event on `window` whose `detail` is a `ProgramError`. The runtime and the editor are separate bundles. */
export const ERROR_EVENT = 'kafka-lab:program-error';

/** The messages with which V8, SpiderMonkey and JavaScriptCore reject code whatever its input is. */
const MISUSE = /is not a (function|constructor)|assignment to const|assign to readonly/i;

/**
 * Whether the error is a mistake in the JavaScript, rather than a reaction to a fault or to a record's content.
 * @param {{ name: string, message: string }} error
 */
export function isCodingMistake({ name, message }) {
  return name === 'ReferenceError' || (name === 'TypeError' && MISUSE.test(message)) || message.includes(outsideSubset(''));
}
