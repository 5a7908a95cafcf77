/** Describes the faults that remain injected into a client's connections, and how to undo each one. */

import type { SandboxFault } from '../protocol/inspector/controls.ts';
import type { ClientRecord } from '../protocol/inspector/records.ts';
import { type Text, text } from '../text/text.ts';

export const undoLabels = {
  cut: text('Restore network', '恢复网络'),
  delay: text('Remove delay', '取消延迟'),
  sever: text('Keep next reply', '保留下一个响应'),
} as const;

export interface ActiveFault {
  readonly text: Text;
  readonly undo: Extract<SandboxFault, { client: string }>;
}

export const delayText = (ms: number): string => (ms < 1000 ? `${ms} ms` : `${ms / 1000} s`);

export function activeFaults({ id: client, faults }: ClientRecord): ActiveFault[] {
  const delay = delayText(faults.delayMs);
  const all: (ActiveFault | false)[] = [
    faults.cut && {
      text: text(`${client} is cut off from the servers.`, `${client} 的网络已被切断。`),
      undo: { kind: 'cut', client, on: false },
    },
    faults.delayMs > 0 && {
      text: text(`${client} has a network delay of ${delay}.`, `${client} 的网络延迟为 ${delay}。`),
      undo: { kind: 'delay', client, ms: 0 },
    },
    faults.dropNextReply && {
      text: text(`${client} will lose its next reply.`, `${client} 的下一个响应将被丢弃。`),
      undo: { kind: 'sever', client, on: false },
    },
  ];
  return all.filter((fault) => fault !== false);
}
