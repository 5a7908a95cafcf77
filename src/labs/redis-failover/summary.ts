import type { Summarizer } from '../../course/summarize-run.ts';
import { lockSummarizer } from '../../course/workloads/locks/summary/lock-summarizer.ts';
import { redisFailover } from './lab.ts';

export const summarize: Summarizer = lockSummarizer({
  replicated: redisFailover.services.filter(({ kind }) => kind === 'redis').map(({ id }) => id),
});
