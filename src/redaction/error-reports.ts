import { type ErrorReport, reportOf } from '../protocol/errors.ts';
import { processRedactor } from './process-secrets.ts';

/** Like {@link reportOf}, for an error that is displayed or sent to another process. */
export function redactedReport(error: unknown): ErrorReport {
  return processRedactor().json(reportOf(error), ['code']);
}
