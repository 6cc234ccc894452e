// What a journey can do in a browser's tab.

import { writeFile } from 'node:fs/promises';
import { OUTPUT } from './driver.js';
import { waitFor } from './wait.js';

export class Page {
  /**
   * @param {string} browser
   * @param {import('./driver.js').Send} send
   */
  constructor(browser, send) {
    this.browser = browser;
    this.send = send;
  }

  /**
   * Loads a new document, even if only the fragment of `url` is new.
   * @param {string} url
   */
  async open(url) {
    for (const next of ['about:blank', url]) await this.send('POST', '/url', { url: next });
  }

  /**
   * Follows a link within the application.
   * @param {string} fragment
   */
  follow(fragment) {
    return this.evaluate(`location.hash = ${JSON.stringify(fragment)}`);
  }

  /** @param {string} expression */
  evaluate(expression) {
    return this.send('POST', '/execute/sync', { script: `return ${expression}`, args: [] });
  }

  /** @param {string} expression */
  until(expression) {
    return waitFor(expression, () => this.evaluate(expression));
  }

  /**
   * Waits until the text of the first element of `selector` matches `pattern`, and returns that text.
   * @param {string} selector
   * @param {RegExp} pattern
   * @returns {Promise<string>}
   */
  shows(selector, pattern) {
    return waitFor(`${pattern} in ${selector}`, async () => {
      const text = await this.evaluate(`document.querySelector(${JSON.stringify(selector)})?.textContent ?? ''`);
      if (!pattern.test(text)) throw new Error(`Its text is ${JSON.stringify(text.slice(0, 600))}`);
      return text;
    });
  }

  /**
   * Clicks the first visible and enabled element of `selector` whose name starts with `name`.
   * @param {string} name
   */
  async press(name, selector = 'button') {
    const find = `Array.from(document.querySelectorAll(${JSON.stringify(selector)}))
      .filter((element) => element.offsetWidth > 0 && !element.matches('.is-closed > *, :disabled, [aria-disabled=true]'))
      .find((element) => (element.getAttribute('aria-label') ?? element.textContent).trim().startsWith(${JSON.stringify(name)}))`;
    await waitFor(`${selector} named "${name}"`, async () => {
      const element = await this.evaluate(find);
      if (element) await this.send('POST', `/element/${Object.values(element)[0]}/click`, {});
      return element;
    });
  }

  /**
   * Runs `visit` in another tab, and closes that tab.
   * @param {() => Promise<unknown>} visit
   */
  async inNewTab(visit) {
    const first = await this.send('GET', '/window');
    const { handle } = await this.send('POST', '/window/new', { type: 'tab' });
    await this.send('POST', '/window', { handle });
    try {
      await visit();
    } finally {
      await this.send('DELETE', '/window');
      await this.send('POST', '/window', { handle: first });
    }
  }

  /**
   * Saves a screenshot in target/journeys.
   * @param {string} name
   */
  async screenshot(name) {
    await writeFile(new URL(`${this.browser}-${name}.png`, OUTPUT), await this.send('GET', '/screenshot'), 'base64');
  }
}
