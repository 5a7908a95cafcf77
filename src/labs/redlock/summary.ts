import type { Summarizer } from '../../course/summarize-run.ts';
import { lockSummarizer } from '../../course/workloads/locks/summary/lock-summarizer.ts';
import { redlock } from './lab.ts';

export const summarize: Summarizer = lockSummarizer({ masters: redlock.services.map(({ id }) => id) });
