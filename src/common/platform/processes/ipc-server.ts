/** The child's end of the IPC channel to the extension host. The host's end is src/extension/processes/request-process.ts. */
import * as v from 'valibot';
import { type CancelRequest, cancelRequest, type Response } from '../../protocol/ipc-responses.ts';
import { redactedReport } from '../../redaction/error-reports.ts';
import { processRedactor, registerPasswordsIn } from '../../redaction/process-secrets.ts';
import { cancelledError } from '../../text/errors.ts';
import { explainUnwritable } from '../files/writable-folders.ts';

/**
 * Containers take a few seconds to stop. Any resources that remain after this timeout are removed the next time
 * Distributed Lab starts.
 */
const cleanupLimitMs = 12_000;

interface AnyRequest {
  readonly id: number;
  readonly method: string;
}

export type Handlers<Request extends AnyRequest> = {
  readonly [Method in Exclude<Request['method'], 'cancel'>]: (
    request: Extract<Request, { method: Method }>,
    signal: AbortSignal,
  ) => unknown;
};

export function sendToHost<Message extends object = Response>(message: NoInfer<Message>): void {
  const isDisplayed = 'type' in message && (message.type === 'log' || message.type === 'progress');
  const sent = isDisplayed ? processRedactor().json(message, ['type', 'level']) : message;
  // Sending fails if the host has exited. The empty callback suppresses that error, because the 'disconnect' listener
  // already handles shutdown.
  if (process.connected) process.send?.(sent, undefined, {}, () => {});
}

/** Serves requests until the host disconnects or a signal arrives, then cancels them, runs `cleanUp` and exits. */
export async function serveRequests<Request extends AnyRequest>(
  schema: v.GenericSchema<unknown, Request>,
  handlers: Handlers<Request>,
  cleanUp: () => Promise<void>,
): Promise<void> {
  const running = new Map<number, AbortController>();
  const all = { ...handlers, cancel: ({ request }: CancelRequest) => running.get(request)?.abort(cancelledError()) };

  const respond = async (request: AnyRequest): Promise<void> => {
    const { id, method } = request;
    registerPasswordsIn(request);
    const controller = new AbortController();
    running.set(id, controller);
    try {
      const handle = all[method as keyof typeof all] as (request: AnyRequest, signal: AbortSignal) => unknown;
      sendToHost({ type: 'result', id, result: await handle(request, controller.signal) });
    } catch (error) {
      sendToHost({ type: 'error', id, error: redactedReport(explainUnwritable(error)) });
    } finally {
      running.delete(id);
    }
  };

  process.on('message', (raw) => {
    if (v.is(cancelRequest, raw)) return void respond(raw);
    const parsed = v.safeParse(schema, raw);
    if (parsed.success) return void respond(parsed.output);
    // Log only the field's name, because its value may contain a password.
    const field = v.getDotPath(parsed.issues[0]) ?? 'message';
    sendToHost({
      type: 'log',
      level: 'info',
      text: `Ignored a message that is not in the protocol: invalid ${field}.`,
    });
  });

  let ending = false;
  const end = async (): Promise<void> => {
    if (ending) return;
    ending = true;
    setTimeout(() => process.exit(1), cleanupLimitMs).unref();
    for (const controller of running.values()) controller.abort(cancelledError());
    await cleanUp().catch(() => {});
    process.exit(0);
  };
  process.once('disconnect', () => void end());
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.once(signal, () => void end());
  // The host may have disconnected before the listener was added.
  if (!process.connected) await end();
}
