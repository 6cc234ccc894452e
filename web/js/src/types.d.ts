// The messages between the grader and the runtime. Bytes are base64, and times are simulated.

/** The bundled script of the worker, which the build inserts. */
declare const WORKER_SOURCE: string;

/** The inputs of one run at one time. A step without inputs means that timers are due. */
interface Step {
  run: number;
  now_ms: number;
  wall_ms: number;
  inputs: Input[];
}

type Input =
  | { type: 'start'; env: Record<string, string>; stdin: string; seed: number }
  | { type: 'connected'; socket: number }
  | { type: 'data'; socket: number; bytes: string }
  | { type: 'closed'; socket: number }
  | { type: 'response'; request: number; status: number; body: string }
  | { type: 'terminate' };

/** The outputs of a step, and the time of the run's next timer. */
interface Stepped {
  run: number;
  deadline_ms: number | null;
  outputs: Output[];
}

/** A POST has `body_base64` only if its body is not valid UTF-8. */
type Output =
  | { type: 'connect'; socket: number; host: string; port: number }
  | { type: 'write'; socket: number; bytes: string }
  | { type: 'close'; socket: number }
  | { type: 'post'; request: number; url: string; body: string; body_base64: string | null; idempotency_key: string | null }
  | { type: 'print'; text: string }
  | { type: 'exit'; code: number }
  | { type: 'hang' }
  | ({ type: 'error' } & ProgramError);

/** An error that the program threw. It goes to the editor instead of the grader. Lines and columns count from 1, and 0 is unknown. */
interface ProgramError {
  line: number;
  column: number;
  name: string;
  message: string;
}

/** What the editor shows under a line. A message has names in backticks. */
interface Problem {
  from: number;
  to: number;
  kind: 'error' | 'note';
  title: string;
  message: string;
}

/** A program as the learner wrote it (`code`), and as the expression that the worker evaluates (`compiled`). */
interface Program {
  code: string;
  compiled: string;
}

/** The internals of KafkaJS that worker/idle.js uses. */
declare module 'kafkajs/src/network/requestQueue/index.js' {
  export default class RequestQueue {
    pending: unknown[];
    inflight: Map<number, { sentAt: number; requestTimeout: number }>;
    requestTimeout: number;
    requestTimeoutIntervalId?: { delayMs: number | null; callback: () => unknown; refresh(): void };
    scheduleCheckPendingRequests(): void;
    scheduleRequestTimeoutCheck(): void;
  }
}
