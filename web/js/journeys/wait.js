// Waits for a condition.

import { setTimeout as sleep } from 'node:timers/promises';

/** Long enough for a busy machine. Only a failing journey waits this long. */
export const TIMEOUT_MS = Number(process.env.JOURNEY_TIMEOUT_MS ?? 120_000);

/**
 * Calls `attempt` until it returns a truthy value. An error is retried, because the page may be loading or rendering.
 * @template T
 * @param {string} description
 * @param {() => T | Promise<T>} attempt
 */
export async function waitFor(description, attempt) {
  const deadline = Date.now() + TIMEOUT_MS;
  let cause;
  while (Date.now() < deadline) {
    try {
      const value = await attempt();
      if (value) return value;
    } catch (error) {
      if (isCrash(error)) throw error;
      cause = error;
    }
    await sleep(100);
  }
  throw new Error(`Timed out waiting for ${description}`, { cause });
}

/**
 * Whether `error` means that the browser or its tab has crashed.
 * @param {unknown} error
 */
function isCrash(error) {
  return /invalid session id|session deleted/i.test(String(error));
}
