import * as vscode from 'vscode';
import { cancelledError } from '../../common/text/errors.ts';
import type { LabRequestOptions } from '../processes/lab-process.ts';
import { localize, withoutLinks } from './notifications.ts';

/** Runs a long task with a progress indicator. A progress notification has a Cancel button that aborts the signal. */
export function withProgress<T>(
  title: string,
  location: vscode.ProgressLocation,
  work: (options: LabRequestOptions) => Promise<T>,
  signal?: AbortSignal,
): Thenable<T> {
  const cancellable = location === vscode.ProgressLocation.Notification;
  return vscode.window.withProgress({ title, location, cancellable }, async (progress, token) => {
    const abort = new AbortController();
    const cancelled = token.onCancellationRequested(() => abort.abort(cancelledError()));
    let shown = 0;
    try {
      return await work({
        signal: signal ? AbortSignal.any([signal, abort.signal]) : abort.signal,
        progress: (text, fraction) => {
          const increment = fraction === undefined ? undefined : Math.max(0, fraction * 100 - shown);
          shown += increment ?? 0;
          progress.report({ message: withoutLinks(localize(text)), ...(increment === undefined ? {} : { increment }) });
        },
      });
    } finally {
      cancelled.dispose();
    }
  });
}
