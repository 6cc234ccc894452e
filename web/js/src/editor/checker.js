// Decides when the editor checks the code, and which error of a run it shows. It announces both to screen readers.

import { javascriptLanguage } from '@codemirror/lang-javascript';
import { EditorView } from '@codemirror/view';
import { ERROR_EVENT, isCodingMistake } from '../errors.js';
import { marks, problems, setMarks } from './marks.js';
import { notes, syntaxError, tokenAt } from './notes.js';
import { Program } from './program.js';

/** How long typing must pause before the code is checked. */
const PAUSE_MS = 600;
const MAX_ERRORS = 100;
/** The space that is kept around a problem's line when it is scrolled into view, which includes its callout. */
const MARGIN_PX = 90;

/** @param {import('@codemirror/state').EditorState} state */
export function readProgram(state) {
  // The editor's own tree may end where the visible text ends.
  const code = state.doc.toString();
  return new Program(javascriptLanguage.parser.parse(code), code);
}

export class Checker {
  #view;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  /** @type {ProgramError[]} The errors of the current round. */
  #errors = [];
  /** The code of the current run, which the learner may edit meanwhile. */
  #running;
  /** Whether a round of the current run has not passed. */
  #hasFailed = false;
  #listening = new AbortController();

  /** @param {EditorView} view */
  constructor(view) {
    this.#view = view;
    this.#running = view.state.doc;
    /** @param {Event} event */
    const collect = (event) => {
      if (this.#errors.length < MAX_ERRORS) this.#errors.push(/** @type {CustomEvent<ProgramError>} */ (event).detail);
    };
    addEventListener(ERROR_EVENT, collect, { signal: this.#listening.signal });
    this.#check(false);
  }

  /** @param {import('@codemirror/view').ViewUpdate} update */
  update({ docChanged, focusChanged, startState, state }) {
    const hasMoved = cursorLine(startState) !== cursorLine(state);
    if (!docChanged && !hasMoved && !focusChanged) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#check(this.#view.hasFocus, hasMoved && !docChanged), PAUSE_MS);
  }

  /** Prepares for a run. Returns why the code cannot run, or undefined. */
  beginRun() {
    this.#errors = [];
    this.#hasFailed = false;
    this.#running = this.#view.state.doc;
    this.#view.dispatch({ effects: setMarks.of({ thrown: null }) });
    const [first] = this.#check(false);
    if (first) this.#reveal(first);
    return first?.kind === 'error' ? `Line ${this.#running.lineAt(first.from).number} has a syntax error.` : undefined;
  }

  /**
   * Marks the error that made a round fail. If the code is to blame rather than a fault, returns a sentence on it.
   * @param {string} name
   * @param {boolean} hasPassed
   * @param {boolean} hasFaults
   */
  endRound(name, hasPassed, hasFaults) {
    const errors = this.#errors.splice(0).filter(({ line }) => line <= this.#running.lines);
    // Errors with a line come first, because only they can be marked.
    errors.sort((a, b) => Math.sign(b.line) - Math.sign(a.line));

    const isFirstFailure = !hasPassed && !this.#hasFailed;
    this.#hasFailed ||= !hasPassed;
    if (hasPassed || errors.length === 0) return undefined;
    const mistake = errors.find(isCodingMistake) ?? (hasFaults ? undefined : errors[0]);
    if (mistake) {
      this.#mark(mistake, { kind: 'error', title: mistake.name, message: mistake.message });
      const subject = mistake.line === 0 ? 'It' : `Line ${mistake.line}`;
      return `${subject} threw ${mistake.name}: ${mistake.message}`;
    }
    // Throwing may be the right reaction to a fault, so the verdict stands and this is only a note. The page opens
    // the first failed round, and a note on a later one would distract from it.
    if (isFirstFailure) {
      this.#mark(errors[0], { kind: 'note', title: `Thrown in the round ${name}`, message: `${errors[0].name}: ${errors[0].message}` });
    }
    return undefined;
  }

  destroy() {
    clearTimeout(this.#timer);
    this.#listening.abort();
  }

  /**
   * Checks the code, and returns its problems with the syntax error first.
   * @param {boolean} isTyping Whether the cursor's line may be unfinished.
   * @param {boolean} hasArrived Whether the cursor has just moved to its line, whose problems are then read out again.
   */
  #check(isTyping, hasArrived = false) {
    clearTimeout(this.#timer);
    const { state } = this.#view;
    const program = readProgram(state);
    const error = syntaxError(program);
    const previous = state.field(marks);
    /** @type {(problem: Problem) => boolean} */
    const isAtCursor = ({ from }) => state.doc.lineAt(from).number === cursorLine(state);
    /** @type {(problem: Problem) => boolean} */
    const isNew = ({ message }) => !previous.found.some((old) => old !== previous.withheld && old.message === message);
    /** @type {(problem: Problem) => boolean} */
    const isUnfinished = ({ to }) => isTyping && to === state.selection.main.head && /\w/.test(program.code[to - 1]);

    const found = [...(error ? [error] : []), ...notes(program).filter((note) => !isUnfinished(note) || !isNew(note))];
    // Most half-typed lines are syntax errors, and a callout for each would make the code jump.
    const withheld = error && isTyping && isAtCursor(error) && isNew(error) ? error : null;
    const fresh = found.filter((problem) => problem !== withheld && isNew(problem));
    const spoken = hasArrived && fresh.length === 0 ? problems(state).filter(isAtCursor) : fresh;
    this.#view.dispatch({ effects: [setMarks.of({ found, withheld }), ...spoken.map((problem) => this.#announcement(problem))] });
    return found;
  }

  /**
   * @param {ProgramError} error
   * @param {Omit<Problem, 'from' | 'to'>} content
   */
  #mark({ line: number, column }, content) {
    const { doc } = this.#view.state;
    if (number === 0 || number > doc.lines || doc.line(number).text !== this.#running.line(number).text) return;
    const line = doc.line(number);
    // The runtime puts its own code before the first line.
    const hasColumn = number > 1 && column >= 1 && column <= line.length;
    const range = hasColumn ? tokenAt(doc.toString(), line.from + column - 1) : { from: line.from, to: line.to };
    const thrown = { ...range, ...content };
    this.#view.dispatch({ effects: [setMarks.of({ thrown }), this.#announcement(thrown)] });
    this.#reveal(thrown);
  }

  /** @param {Problem} problem */
  #reveal({ from }) {
    const yMargin = Math.min(MARGIN_PX, this.#view.scrollDOM.clientHeight / 2);
    this.#view.dispatch({ effects: EditorView.scrollIntoView(from, { yMargin }) });
  }

  /** @param {Problem} problem */
  #announcement({ from, title, message }) {
    return EditorView.announce.of(`Line ${this.#view.state.doc.lineAt(from).number}. ${title}: ${message.replaceAll('`', '')}`);
  }
}

/** @param {import('@codemirror/state').EditorState} state */
function cursorLine(state) {
  return state.doc.lineAt(state.selection.main.head).number;
}
