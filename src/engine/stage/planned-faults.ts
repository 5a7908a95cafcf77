/** Tracks the faults that a scene can inject only if the code under test sends a particular command. */

import { type Text, text } from '../../common/text/text.ts';
import { commandName } from '../../common/verdicts/display-names.ts';
import type { CrashPoint, CrashPointFilter } from './crash-point.ts';

export class PlannedFaults {
  /** The crash points that the scene has set, each with the explanation to give if it is never reached. */
  readonly #points = new Map<CrashPoint, { readonly id: string; readonly miss: Text }>();
  /** The IDs of the points that no longer count as missed. */
  readonly #reached = new Set<string>();
  readonly #missedResponses: Text[] = [];

  /**
   * Registers a crash point. Points that are set at the same time are alternatives, so reaching one of them is enough.
   * A point that is set repeatedly must be reached once.
   */
  add(point: CrashPoint, process: string, where: CrashPointFilter): CrashPoint {
    if (where.optional) return point;
    const { side, words, operation, service, nth = 1 } = where;
    const id = JSON.stringify([process, side === 'after', words ?? operation, service, nth]);
    this.#points.set(point, { id, miss: describeMiss(process, where) });
    void point.hit.then(() => {
      for (const [other, set] of this.#points) if (other === point || !other.isRemoved) this.#reached.add(set.id);
    });
    return point;
  }

  /** Notes that an operation completed without the response that the scene intended to delay or drop. */
  missResponse(process: string, service: string): void {
    this.#missedResponses.push(
      text(
        `${service} never sent ${process} the response that the fault targets.`,
        `${service} 没有向 ${process} 发出故障所针对的响应。`,
      ),
    );
  }

  /** Explains the first fault that was not injected, if any. */
  get missed(): Text | undefined {
    return [...this.#points.values()].find(({ id }) => !this.#reached.has(id))?.miss ?? this.#missedResponses[0];
  }
}

function describeMiss(process: string, { side, words, operation, service, nth = 1 }: CrashPointFilter): Text {
  const name = words ?? (operation && commandName(operation));
  const command = name ? text(`'${name}'`, `“${name}”`) : text('a command', '命令');
  const target = service ? text(` on ${service}`, `发往 ${service} 的`) : text('', '');
  const count = nth > 1 ? text(` (occurrence ${nth})`, `（第 ${nth} 次）`) : text('', '');
  const when = side === 'after' ? text('after', '之后') : text('before', '之前');
  return text(
    `${process} never reached the point ${when.en} ${command.en}${target.en}${count.en}.`,
    `${process} 没有经过${target['zh-cn']}${command['zh-cn']}${when['zh-cn']}的位置${count['zh-cn']}。`,
  );
}
