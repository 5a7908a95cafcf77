/** Records what the processes send on their own, while they start and until they get their first request. */
import type { DecodedReply } from '../../../servers/instrumentation/wire/decoder.ts';
import type { AppCommand } from '../traffic/gateway.ts';
import { isEmptyReply } from '../traffic/statements.ts';
import type { ServiceProcess } from './service-process.ts';

export class StartupLog {
  /** The distinct commands of the instances and spares. */
  readonly commands = new Map<string, AppCommand>();
  /** The commands that found no data, by shape. A scheduled job often runs at startup. */
  readonly empty = new Map<string, AppCommand>();
  /** The longest wait in which none of those commands came again, in milliseconds. */
  silentFor = 0;
  /** For each process, how often it has sent each shape since it was ready. */
  readonly #late = new Map<string, Map<string, number>>();

  record({ name, worker, service, isReady }: ServiceProcess, command: AppCommand): void {
    const { shape, role } = command.statement;
    // Only the first instance runs the migrations and seeds. The second repeats the writes that every start makes.
    const isFirstWrite = name === 'A' && !isReady && role === 'write';
    if (!worker && !service && !isFirstWrite) this.commands.set(`${shape} ${command.key}`, command);
    if (!isReady || role === 'setup') return;
    const counts = this.#late.get(name) ?? new Map<string, number>();
    this.#late.set(name, counts.set(shape, (counts.get(shape) ?? 0) + 1));
  }

  replied(command: AppCommand, reply: DecodedReply): void {
    const { statement, arrival } = command;
    if (isEmptyReply(reply) && !statement.isStructural && !arrival) this.empty.set(statement.shape, command);
  }

  /** Returns the shapes of the startup work that a process does after it is ready. A shape that recurs is a poll. */
  lateShapes(name: string): string[] {
    return [...(this.#late.get(name) ?? [])].flatMap(([shape, count]) => (count === 1 ? shape : []));
  }
}
