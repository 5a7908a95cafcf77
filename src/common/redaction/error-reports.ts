import { type ErrorReport, reportOf } from '../text/errors.ts';
import { processRedactor } from './process-secrets.ts';

/** Like {@link reportOf}, but redacts the report so that it can be displayed or sent to another process. */
export function redactedReport(error: unknown): ErrorReport {
  return processRedactor().json(reportOf(error), ['code', 'file']);
}
