// The code editor of a challenge: CodeMirror 6 with the page's colours, completion, and problems shown on their lines.

import { autocompletion, closeBrackets, closeBracketsKeymap } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { javascriptLanguage, localCompletionSource } from '@codemirror/lang-javascript';
import { HighlightStyle, bracketMatching, indentOnInput, syntaxHighlighting } from '@codemirror/language';
import { EditorView, highlightActiveLineGutter, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { Checker, readProgram } from './editor/checker.js';
import { namesAt } from './editor/completion.js';
import { marks } from './editor/marks.js';

// The variables are those of static/css/tokens.css, so the editor follows the page's theme.
const theme = EditorView.theme({
  '&': { height: '100%', maxHeight: 'inherit', color: 'var(--ink)', backgroundColor: 'var(--code)', fontSize: '13px' },
  '&.cm-focused': { outline: '2px solid var(--leader)', outlineOffset: '-2px' },
  // Safari on a phone zooms in when a field with smaller text gets the focus.
  '@media (pointer: coarse)': { '.cm-content, .cm-gutters': { fontSize: '16px' } },
  '.cm-scroller': { margin: '2px', overflow: 'auto', fontFamily: 'var(--mono)', lineHeight: '1.55' },
  '.cm-content': { padding: '8px 0', caretColor: 'var(--ink)' },
  '.cm-content:focus-visible': { boxShadow: 'none' },
  // The rest of a wrapped line is indented further than most code.
  '.cm-line': { paddingLeft: 'calc(6px + 6ch)', textIndent: '-6ch' },
  '.cm-gutters': { color: 'var(--ink-3)', backgroundColor: 'var(--code)', border: '0' },
  '.cm-lineNumbers .cm-gutterElement': { padding: '0 8px' },
  '.cm-activeLineGutter': { color: 'var(--ink)', backgroundColor: 'var(--sunken)' },
  '.cm-specialChar': { color: 'var(--warn)' },
  '&.cm-focused .cm-matchingBracket': { backgroundColor: 'var(--leader-soft)', outline: '1px solid var(--rule-2)' },
  '&.cm-focused .cm-nonmatchingBracket': { backgroundColor: 'var(--warn-soft)', outline: '1px solid var(--warn)' },
  '.cm-tooltip': { overflow: 'hidden', border: '1px solid var(--rule-2)', borderRadius: '8px', backgroundColor: 'var(--panel)', boxShadow: 'var(--float)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { maxWidth: 'min(560px, 92vw)', maxHeight: 'none', fontFamily: 'var(--mono)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '4px 10px' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]': { color: 'var(--leader-ink)', backgroundColor: 'var(--leader-soft)' },
  '.cm-completionMatchedText': { fontWeight: '700', textDecoration: 'none' },
  '.cm-completionDetail': { marginLeft: '12px', color: 'var(--ink-2)', fontFamily: 'var(--ui)', fontStyle: 'normal' },
});

const highlighting = HighlightStyle.define([
  { tag: tags.keyword, color: 'var(--keyword)' },
  { tag: [tags.string, tags.regexp], color: 'var(--ok-ink)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--warn)' },
  { tag: [tags.function(tags.variableName), tags.function(tags.propertyName), tags.className], color: 'var(--leader-ink)' },
  { tag: tags.comment, color: 'var(--ink-3)', fontStyle: 'italic' },
]);

/** @type {import('@codemirror/autocomplete').CompletionSource} */
function completeApi(context) {
  const word = context.matchBefore(/[\w$]*/);
  if (!word || !(word.text || context.explicit || context.matchBefore(/\./))) return null;
  const names = namesAt(readProgram(context.state), context.pos);
  return names && { from: word.from, options: Object.entries(names).map(([label, detail]) => ({ label, detail })), validFor: /^[\w$]*$/ };
}

/**
 * Adds an editor to `parent`. Tab is not bound, so it moves the focus as it does elsewhere on the page.
 * @param {HTMLElement} parent
 * @param {{ code: string, label: string, onChange(code: string): void, onRun(): void }} options
 */
export function createEditor(parent, { code, label, onChange, onRun }) {
  const run = () => {
    onRun();
    return true;
  };
  /** @type {Checker | undefined} */
  let checker = undefined;
  const view = new EditorView({
    parent,
    doc: code,
    extensions: [
      keymap.of([{ key: 'Ctrl-Enter', run }, { key: 'Meta-Enter', run }, ...closeBracketsKeymap, ...defaultKeymap, ...historyKeymap]),
      javascriptLanguage,
      // The list pages instead of scrolling, because it never has the keyboard focus.
      autocompletion({ override: [completeApi, localCompletionSource], icons: false, maxRenderedOptions: 8 }),
      marks,
      EditorView.lineWrapping,
      lineNumbers(),
      highlightActiveLineGutter(),
      highlightSpecialChars(),
      history(),
      indentOnInput(),
      bracketMatching(),
      closeBrackets(),
      syntaxHighlighting(highlighting),
      theme,
      EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
      EditorView.updateListener.of((update) => {
        checker?.update(update);
        if (update.docChanged) onChange(update.state.doc.toString());
      }),
    ],
  });
  checker = new Checker(view);
  // The page has shortcuts on single keys, such as `/`, which must not fire while the learner types.
  view.dom.addEventListener('keydown', (event) => {
    if (event.key !== 'Tab' && event.key !== 'Escape') event.stopPropagation();
  });

  return {
    /**
     * Replaces the code with the starter. The learner can undo this.
     * @param {string} starter
     */
    reset(starter) {
      const effects = EditorView.announce.of('This is the starter again. Ctrl+Z restores your code.');
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: starter }, effects, scrollIntoView: true });
      view.focus();
    },
    beginRun: checker.beginRun.bind(checker),
    endRound: checker.endRound.bind(checker),
    destroy() {
      checker.destroy();
      view.destroy();
    },
  };
}
