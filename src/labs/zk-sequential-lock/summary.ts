import type { Summarizer } from '../../course/summarize-run.ts';
import { lockSummarizer } from '../../course/workloads/locks/summary/lock-summarizer.ts';

export const summarize: Summarizer = lockSummarizer();
