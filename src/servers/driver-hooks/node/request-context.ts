/**
 * Tracks which incoming HTTP request or message the program is handling. Each is represented by a task.
 *
 * AsyncLocalStorage is unsuitable because it attributes all callbacks on a pooled connection to the request that opened
 * the connection. Shared timers have the same problem. This module propagates a task only through promises and the
 * request's own events. A request's task ends when the response ends.
 */
import type { ServerResponse } from 'node:http';
import { type Method, safely, wrapMethod } from './patch.ts';
import { budget } from './token-bucket.ts';

interface Task {
  readonly id: string;
  /** Undefined for a message, whose handler can go on after its acknowledgment. */
  readonly response?: ServerResponse;
}

const mayTrack = budget(200, 1000);
const promiseTasks = new WeakMap<Promise<unknown>, Task>();
const openTasks = new Set<Task>();
let current: Task | undefined;
let requests = 0;
let hasMessages = false;
let stopPromiseHooks: (() => void) | undefined;

export function currentTask(): string | undefined {
  return current && (!current.response || (openTasks.has(current) && !current.response.writableEnded))
    ? current.id
    : undefined;
}

function runIn(task: Task | undefined, method: Method, self: unknown, args: unknown[]): unknown {
  const outer = current;
  current = task;
  try {
    return method.apply(self, args);
  } finally {
    current = outer;
  }
}

/**
 * Binds a callback to the current task. The callback runs in that task even if it is called while another request is
 * being handled.
 */
export function boundToTask(callback: Method): Method {
  const task = current;
  return function (...args) {
    return runIn(task, callback, this, args);
  };
}

function followPromises(): () => void {
  const { promiseHooks } = require('node:v8') as typeof import('node:v8');
  return promiseHooks.createHook({
    init(promise) {
      if (current) promiseTasks.set(promise, current);
    },
    before(promise) {
      current = promiseTasks.get(promise);
    },
    after() {
      current = undefined;
    },
  }) as () => void;
}

function startTask(request: object, response: ServerResponse): Task | undefined {
  requests++;
  if (!mayTrack()) return undefined;
  const { threadId } = require('node:worker_threads') as typeof import('node:worker_threads');
  const task = { id: threadId === 0 ? `request:${requests}` : `request:${threadId}.${requests}`, response };
  // Wrap `emit` instead of adding a listener, which could trigger a MaxListenersExceededWarning in the program.
  wrapMethod(response, 'emit', (emit, self, args) => {
    if (args[0] === 'close') endTask(task);
    return emit.apply(self, args);
  });
  // Preserve the request context in event listeners, because body parsers call the next handler from an 'end' listener.
  wrapMethod(request, 'emit', (emit, self, args) => runIn(task, emit, self, args));
  stopPromiseHooks ??= followPromises();
  openTasks.add(task);
  return task;
}

/** Runs a message's handler in a new task. */
export function runHandler(id: string, method: Method, self: unknown, args: unknown[]): unknown {
  hasMessages = true;
  stopPromiseHooks ??= followPromises();
  return runIn({ id }, method, self, args);
}

function endTask(task: Task): void {
  openTasks.delete(task);
  if (openTasks.size > 0 || hasMessages) return;
  stopPromiseHooks?.();
  stopPromiseHooks = undefined;
}

/** The servers of http, https and http2 all inherit from net.Server. */
export function hookRequests(): void {
  const net = require('node:net') as typeof import('node:net');
  wrapMethod(net.Server.prototype, 'emit', (emit, server, args) => {
    if (args[0] !== 'request') return emit.apply(server, args);
    const task = safely(() => startTask(args[1] as object, args[2] as ServerResponse));
    return runIn(task, emit, server, args);
  });
}
