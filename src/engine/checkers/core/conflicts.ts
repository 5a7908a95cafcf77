import type { RunOperation } from '../../../common/run-model/model-types.ts';
import { type Text, text } from '../../../common/text/text.ts';

/** Names the error with which a database aborted a statement's transaction because of another transaction. */
export function conflictOf({ error = '' }: Pick<RunOperation, 'error'>): Text | undefined {
  if (/deadlock/i.test(error)) return text('deadlock', '死锁');
  return /could not serialize|record has changed/i.test(error)
    ? text('serialization failure', '序列化失败')
    : undefined;
}
