// The limits of a program, which the worker reports and the host enforces.
//
// A step is the work that a program does at one instant of simulated time. A program whose step has too many or too
// large outputs exits with status 1. After 3 s of real time in one step (`host/supervisor.js`), it is stopped as an
// endless loop, and what it printed in that step is lost. Memory is limited only by the browser.

/** The most outputs that one step may have. */
export const MAX_OUTPUTS = 10_000;
/** The most characters that the JSON of one step's outputs may have. */
export const MAX_REPLY_CHARS = 8_000_000;
/** The most characters that a program may print in one step. The worker drops the rest. */
export const MAX_PRINT_CHARS = 32_000;

/**
 * Returns the message for a feature that the browser does not support.
 * @param {string} feature
 */
export function outsideSubset(feature) {
  return `${feature} is outside the browser's subset of Node.js and KafkaJS. To use it, grade the program with \`kafka-lab challenge run\`.`;
}
