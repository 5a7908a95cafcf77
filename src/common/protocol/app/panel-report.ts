/** The results of Break My Service that the panel shows beside a run. A history does not contain them. */
import * as v from 'valibot';
import { type Text, text } from '../../text/text.ts';
import { bilingual } from '../text-schema.ts';
import { appWarning } from './results.ts';
import { serviceReport } from './service-report.ts';

export const appReport = v.object({
  /** The path of the service file, relative to the workspace root. */
  file: v.string(),
  /** The scenarios of that file's last search. */
  searches: v.array(
    v.object({
      scenario: v.string(),
      outcome: v.picklist(['holds', 'violated', 'proposed', 'unconfirmed', 'unknown']),
    }),
  ),
  /** The scenarios of that search that got an error or never ran. */
  untested: v.array(v.string()),
  /** Whether the displayed run, and the last search, may have tested other code. */
  stale: v.object({ run: v.boolean(), searches: v.boolean() }),
  /** Set for a recorded file. A view without a run shows it. */
  report: v.optional(serviceReport),
  isRunning: v.optional(v.boolean()),
  /** The index of the displayed search. Absent for a replay. */
  selected: v.optional(v.number()),
  summary: bilingual,
  warnings: v.array(appWarning),
  notes: v.array(bilingual),
  /** The absolute path of the regression test. */
  test: v.optional(v.string()),
});
export type AppReport = v.InferOutput<typeof appReport>;

export const lessonLabel: Text = text('Learn the fix in a lab', '通过实验学习修复方法');
