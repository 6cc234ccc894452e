// Draws problems in the editor: a mark on the code, and a callout under its line.

import { StateEffect, StateField } from '@codemirror/state';
import { Decoration, EditorView, WidgetType } from '@codemirror/view';

/**
 * @typedef {object} Marks
 * @property {Problem[]} found What checking the code has found.
 * @property {Problem | null} withheld The one of those that has no callout yet, because its line is being typed.
 * @property {Problem | null} thrown An error of the last run. It stays until its line is edited.
 */

/** @type {import('@codemirror/state').StateEffectType<Partial<Marks>>} */
export const setMarks = StateEffect.define();

class Callout extends WidgetType {
  /** @param {Problem} problem */
  constructor(problem) {
    super();
    this.problem = problem;
  }

  /** @param {Callout} other */
  eq({ problem }) {
    return problem.kind === this.problem.kind && problem.title === this.problem.title && problem.message === this.problem.message;
  }

  toDOM() {
    const { kind, title, message } = this.problem;
    const text = document.createElement('p');
    text.append(element('b', `${title}: `), ...message.split('`').map((part, index) => (index % 2 ? element('code', part) : part)));
    const callout = document.createElement('div');
    callout.className = `ch-callout is-${kind}`;
    callout.append(text);
    return callout;
  }
}

/** @type {(tag: string, textContent: string) => HTMLElement} */
const element = (tag, textContent) => Object.assign(document.createElement(tag), { textContent });

/** @type {StateField<Marks>} */
export const marks = StateField.define({
  create: () => /** @type {Marks} */ ({ found: [], withheld: null, thrown: null }),
  update(previous, transaction) {
    let next = transaction.docChanged ? follow(previous, transaction) : previous;
    for (const effect of transaction.effects) if (effect.is(setMarks)) next = { ...next, ...effect.value };
    return next;
  },
  provide: (field) => EditorView.decorations.compute([field], decorate),
});

/**
 * Returns the problems to show, the error of the last run first. It replaces a note on the same code.
 * @param {import('@codemirror/state').EditorState} state
 */
export function problems(state) {
  const { found, thrown } = state.field(marks);
  return thrown ? [thrown, ...found.filter(({ from }) => from !== thrown.from)] : found;
}

/**
 * Moves the marks with the code that an edit moves.
 * @param {Marks} previous
 * @param {import('@codemirror/state').Transaction} transaction
 * @returns {Marks}
 */
function follow({ found, withheld, thrown }, { changes, startState }) {
  /** @type {(problem: Problem) => Problem} */
  const move = (problem) => ({ ...problem, from: changes.mapPos(problem.from, 1), to: changes.mapPos(problem.to, -1) });
  const moved = found.map(move);
  const line = thrown && startState.doc.lineAt(thrown.from);
  return {
    found: moved,
    withheld: withheld && moved[found.indexOf(withheld)],
    thrown: thrown && line && !changes.touchesRange(line.from, line.to) ? move(thrown) : null,
  };
}

/** @param {import('@codemirror/state').EditorState} state */
function decorate(state) {
  const ranges = [];
  for (const problem of problems(state)) {
    const { from, to, kind } = problem;
    const line = state.doc.lineAt(from);
    if (from < to) ranges.push(Decoration.mark({ class: `ch-mark is-${kind}` }).range(from, to));
    if (problem === state.field(marks).withheld) continue;
    ranges.push(Decoration.line({ class: `ch-line is-${kind}` }).range(line.from));
    ranges.push(Decoration.widget({ widget: new Callout(problem), block: true, side: 1 }).range(line.to));
  }
  return Decoration.set(ranges, true);
}
