// Gives each run its own worker, and turns every failure of a worker into a valid reply.

import { compile } from './compile.js';
import { WorkerConnection } from './connection.js';
import { parseReply, wellFormed } from './reply.js';

const START_TIMEOUT_MS = 20_000;
const STEP_TIMEOUT_MS = 3_000;

/**
 * Returns the runtime of `code`. The caller awaits each step before it sends the next step of the same run.
 * @param {string} code
 * @param {import('./sandbox.js').Sandbox} sandbox
 * @param {(error: ProgramError) => void} onError Receives the errors that the program throws.
 * @param {number} [stepTimeoutMs] The real time after which a step counts as an endless loop.
 */
export function createSupervisor(code, sandbox, onError, stepTimeoutMs = STEP_TIMEOUT_MS) {
  const program = compile(code);
  /** @type {Map<number, WorkerConnection>} */
  const runs = new Map();
  const spawn = () => {
    const worker = new WorkerConnection(sandbox.spawn());
    return { worker, ready: worker.request(program, START_TIMEOUT_MS) };
  };
  // One worker loads KafkaJS ahead of time, so that a restart does not wait for it.
  let spare = 'error' in program ? null : spawn();

  /** @param {number} run */
  function kill(run) {
    runs.get(run)?.close();
    runs.delete(run);
  }

  /**
   * @param {Step} step
   * @param {string} json
   * @returns {Promise<Omit<Stepped, 'run'>>}
   */
  async function execute(step, json) {
    if (step.inputs[0]?.type === 'start') {
      if ('error' in program) return failure(program.error);
      if (!spare) return IDLE;
      kill(step.run);
      const { worker, ready } = spare;
      runs.set(step.run, worker);
      spare = spawn();
      const { status } = await ready;
      if (status === 'timeout') return failure('The browser did not start a worker for the program. Reload the page.');
    }
    const result = await runs.get(step.run)?.request(json, stepTimeoutMs);
    if (!result || result.status === 'closed') return IDLE;
    if (result.status === 'timeout') return { deadline_ms: null, outputs: [{ type: 'hang' }] };
    return parseReply(result.data, step.now_ms) ?? failure('The program was stopped, because its worker sent an invalid reply.');
  }

  return {
    /**
     * Takes a `Step` and resolves to a `Stepped`, both as JSON. A run that has ended has no outputs.
     * @param {string} json
     */
    async step(json) {
      let run = 0;
      let reply;
      try {
        /** @type {Step} */
        const step = JSON.parse(json);
        run = step.run ?? run;
        reply = await execute(step, json);
      } catch (error) {
        reply = failure(`The runtime failed: ${error}`);
      }
      const last = reply.outputs.at(-1)?.type;
      if (last === 'exit' || last === 'hang') kill(run);
      for (const output of reply.outputs) if (output.type === 'error') onError(output);
      return JSON.stringify({ run, ...reply, outputs: reply.outputs.filter(({ type }) => type !== 'error') });
    },
    kill,
    dispose() {
      for (const run of runs.keys()) kill(run);
      spare?.worker.close();
      spare = null;
      sandbox.dispose();
    },
  };
}

/** @type {Omit<Stepped, 'run'>} */
const IDLE = { deadline_ms: null, outputs: [] };

/**
 * @param {string} message
 * @returns {Omit<Stepped, 'run'>}
 */
function failure(message) {
  return { deadline_ms: null, outputs: [{ type: 'print', text: `${wellFormed(message)}\n` }, { type: 'exit', code: 1 }] };
}
