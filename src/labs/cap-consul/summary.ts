import type { Summarizer } from '../../course/summarize-run.ts';
import { lookupSummarizer } from '../../course/workloads/registry/lookup-summary.ts';
import { capConsul } from './lab.ts';

export const summarize: Summarizer = lookupSummarizer(capConsul);
