/** Records a run of Break My Service from scripted commands and replies, without servers. */

import type { AppCommand, AppConnection, Gateway } from '../../../src/break-my-service/deploy/traffic/gateway.ts';
import { statementOf } from '../../../src/break-my-service/deploy/traffic/statements.ts';
import type { Execution } from '../../../src/break-my-service/run/execution.ts';
import type { RecordedRun } from '../../../src/break-my-service/run/record/recorded-run.ts';
import { Trace } from '../../../src/break-my-service/run/trace.ts';
import type { DecodedReply } from '../../../src/servers/instrumentation/wire/decoder.ts';

/** A null reply never arrives. */
type Send = (command: string, reply?: DecodedReply | null) => Execution;

export class ServiceTrace {
  readonly trace = new Trace({ polls: new Set(), background: new Set(), repetitions: new Map(), reaction: 0 });

  /** Starts a request on a process of its own, and returns a function that opens a connection for it. */
  request(): (server: 'postgres' | 'mariadb' | 'redis' | 'zookeeper') => Send {
    const number = this.trace.attempts.length + 1;
    const gateway = { client: { id: `P${number}` } } as Gateway;
    this.trace.beginAttempt(number, { send: 'POST /orders' }, gateway);
    return (server) => {
      const connection = { kind: server, server, client: gateway.client, gateway, socket: {} } as AppConnection;
      return (command, reply = { value: { rowCount: 1 } }) => this.#send(connection, command, reply);
    };
  }

  /** @param query The query of the violated invariant. */
  run(query?: string): RecordedRun {
    return { ...this.trace, violation: { query } } as RecordedRun;
  }

  #send(connection: AppConnection, text: string, reply: DecodedReply | null): Execution {
    const { server, transaction } = connection;
    const [name = '', ...args] = text.split(' ');
    const sent = /redis|zookeeper/.test(server)
      ? { operation: `${server}.${name.toLowerCase()}`, key: args[0], args }
      : { operation: `${server}.query`, args: [text] };
    const command: AppCommand = { ...sent, connection, transaction, statement: statementOf(sent) };
    const step = this.trace.stepOf(command, true);
    this.trace.sent(step);
    if (!reply) return step;
    if (reply.transaction)
      connection.transaction = reply.transaction === 'idle' ? undefined : (transaction ?? new Set());
    this.trace.replied(step, reply);
    this.trace.completed(step, reply);
    return step;
  }
}
