// Shows the text of a linked lesson while the module downloads. lessons/src/format/words.rs defines the text's format.
// This file is served as it is, without bundling.

/** @typedef {{ title: string, summary: string, heading: string, paragraphs: string[] }} Preview */

/**
 * Puts the title of the lesson in the address into the `h1` of `screen`, and its text before `progress`.
 * @param {Element} screen
 * @param {Element} progress
 */
export async function showPreview(screen, progress) {
  const fragment = location.hash;
  const address = new URLSearchParams(fragment.slice(1));
  const files = JSON.parse(document.getElementById('lessons')?.textContent ?? '{}');
  const file = String(files[address.get('lesson') ?? '']);
  // A teacher's lesson has another prefix, because its text may use all of Markdown.
  if (!file.startsWith('lesson-')) return;

  const response = await fetch(file);
  const { title, summary, heading, paragraphs } = readPreview((await response.json()).words, address.get('step'));
  // The visitor may have followed a link of the header meanwhile.
  if (location.hash !== fragment) return;

  const preview = document.createElement('div');
  preview.className = 'ui-preview';
  preview.append(render('p', summary));
  if (heading) preview.append(render('h2', heading));
  preview.append(...paragraphs.map((text) => render('p', text)));

  if (!address.has('title')) screen.querySelector('h1')?.replaceWith(render('h1', title));
  screen.querySelector('.ui-preview')?.remove();
  progress.before(preview);
}

/**
 * Returns the opening of `step`, or of the first step. Its list items and its `.after` section would give the answer away.
 * @param {string} words The content of the lesson's en.md.
 * @param {string | null} step
 * @returns {Preview}
 */
export function readPreview(words, step) {
  // Only the running cluster has the values of the placeholders.
  const text = words.replaceAll('\r', '').replace(/^```[^]*?^```|<!--[^]*?-->/gm, '')
    .replace(/\[([^[\]]*)\]\([^)]*\)/g, '$1').replace(/\{\w+\}/g, '…');
  const [introduction, ...sections] = text.split(/^## /m);
  const [title, ...summary] = introduction.trim().split('\n');

  const openings = sections.map((section) => section.match(/^step\.([\w-]+):(.*)([^]*)/));
  const [, , heading = '', body = ''] = openings.find((opening) => opening && (step === null || opening[1] === step)) ?? [];
  const [prose] = body.split(/^\s*(?:-|\d+\.) /m);

  return {
    title: title.replace('# ', ''),
    summary: summary.join(' ').trim(),
    heading: heading.trim(),
    paragraphs: prose.split(/\n\s*\n/).map((paragraph) => paragraph.trim()).filter(Boolean),
  };
}

/**
 * Returns an element with `text` and its code and bold spans. Nothing is parsed as HTML.
 * @param {string} tag
 * @param {string} text
 */
function render(tag, text) {
  const element = document.createElement(tag);
  for (const piece of text.split(/(`[^`]*`|\*\*[^]*?\*\*)/)) {
    if (piece.startsWith('`')) element.append(span('code', piece));
    else if (piece.startsWith('**')) element.append(span('b', piece.slice(2, -2)));
    else element.append(piece);
  }
  return element;
}

/** @type {(tag: string, text: string) => HTMLElement} */
const span = (tag, text) => Object.assign(document.createElement(tag), { textContent: text.replaceAll('`', '') });
