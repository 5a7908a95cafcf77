/** One-line event descriptions for the readout below the timeline and for screen readers. */

import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { describeTimeSkip, formatDuration } from '../../src/common/text/duration.ts';
import { type Text, text } from '../../src/common/text/text.ts';
import { isPreparedKey } from '../model/database-lanes.ts';
import { replyText, rowText, shorten } from '../model/format.ts';
import { isLockRun, lockEffect } from '../model/lock-effects.ts';
import type { RunModel } from '../model/run-model.ts';
import { notSentText, wasNotSent } from '../model/unsent-commands.ts';
import { pauseLabel, type Strings, stopLabel, withErrorCode } from '../strings/strings.ts';
import { strings } from '../timeline/strings.ts';
import { operationTitle } from './tooltip-content.ts';

/** Returns the client or server that an event is about. */
export function subjectOf(event: HistoryEvent): string {
  switch (event.type) {
    case 'fault':
      if (event.fault === 'time-skip') return '';
      return event.target.split('>')[0] ?? event.target;
    case 'state':
      return event.service;
    case 'life':
    case 'log':
      return event.of;
    case 'verdict':
      return '';
    default:
      return event.process;
  }
}

/** Describes an event without its subject, such as 'SET lock:order-42 9f3a…e1 NX PX 2000 → OK'. */
export function whatHappened(model: RunModel, t: Strings, event: HistoryEvent): string {
  switch (event.type) {
    case 'invoke':
    case 'ok':
    case 'fail':
    case 'info': {
      const operation = model.operations.get(event.op);
      if (!operation) return event.operation;
      const { name } = operation;
      const result = event.type === 'ok' ? lockResult(model, operation) : undefined;
      if (result) return t.story.localize(result);
      if (
        (name === 'acquire' || name === 'release' || name === 'work') &&
        (event.type === 'invoke' || event.type === 'ok')
      ) {
        const words = event.value === false ? t.releasedFalse : '';
        return `${t.does[name][event.type]} ${operation.key ?? ''} ${words && `(${words})`}`.trim();
      }
      const title = operationTitle(operation, t);
      if (event.type === 'invoke') return `${title} …`;
      if (wasNotSent(operation)) return `${title} → ${t.story.localize(notSentText)}`;
      if (event.type === 'info') return `${title} → ${t.noReply}`;
      const reply = replyText(operation);
      return reply === undefined ? `${title} ✓` : `${title} → ${reply}`;
    }
    case 'watch':
      return t.watchTold(event.event, event.key);
    case 'fault': {
      if (event.fault === 'time-skip') return t.story.localize(describeTimeSkip(event.length));
      const words = event.target.includes('>') || model.client(event.target) ? t.linkFaults : t.serverFaults;
      const word = event.at ? stopLabel(t, event.at) : withErrorCode(words[event.fault], event);
      return event.phase === 'begin' ? word : t.over(word);
    }
    case 'state':
      if (event.value === null) return `${event.key}: ${t.ends[event.cause] ?? t.free}`;
      if (model.holdsRows(event.service)) {
        const withoutColumns = isPreparedKey(event.key) ? strings.prepared : strings.exists;
        return `${event.key}: ${rowText(event.key, event.value) || t.story.localize(withoutColumns)}`;
      }
      return `${event.key} = ${event.owner ?? shorten(event.value, 24)}${event.left === null ? '' : ` · ${formatDuration(event.left)}`}`;
    case 'life':
      return event.phase === 'exit'
        ? ended(t, event.reason)
        : lifecycleText(t, event.phase, pauseLabel(t, event.of, model.header.debugged));
    case 'log':
      return event.text;
    case 'verdict':
      return t.outcomes[event.outcome];
  }
}

/** Describes the effect of a lock client's call, if the call's name alone would be misleading. */
function lockResult(model: RunModel, operation: RunOperation): Text | undefined {
  const isWrite = operation.name === 'write' && isLockRun(model);
  return lockEffect(model, operation)?.label ?? (isWrite ? text('write reported success', '写入返回成功') : undefined);
}

/** Describes an event, including its subject. */
export function eventText(model: RunModel, t: Strings, event: HistoryEvent): string {
  return t.speaksOf(subjectOf(event), whatHappened(model, t, event));
}

function ended(t: Strings, reason: string | undefined): string {
  if (reason === undefined || reason === 'code 0') return t.beliefs.done;
  return `${reason.startsWith('SIG') ? t.beliefs.killed : t.beliefs.done} (${reason})`;
}

function lifecycleText(t: Strings, phase: 'start' | 'ready' | 'paused' | 'resumed', pause: string): string {
  if (phase === 'paused') return pause;
  if (phase === 'resumed') return t.goesOn;
  return phase === 'ready' ? t.beliefs.idle : t.serviceStates.starting;
}
