import type { Summarizer } from '../../course/summarize-run.ts';
import { lookupSummarizer } from '../../course/workloads/registry/lookup-summary.ts';
import { cap } from './lab.ts';

export const summarize: Summarizer = lookupSummarizer(cap);
