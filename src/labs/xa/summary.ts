import type { Summarizer } from '../../course/summarize-run.ts';
import { twoPhaseSummarizer } from '../../course/workloads/orders/two-phase-summary/summarizer.ts';
import { tables } from './tables.ts';

export const summarize: Summarizer = twoPhaseSummarizer(Object.keys(tables));
