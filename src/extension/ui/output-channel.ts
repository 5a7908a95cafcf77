import * as vscode from 'vscode';
import { printableLines } from '../../common/redaction/control-characters.ts';
import { redact } from '../../common/redaction/process-secrets.ts';

const writers = ['trace', 'debug', 'info', 'warn', 'error', 'append', 'appendLine', 'replace'] as const;

function textOf(part: unknown): string {
  return printableLines(redact((part instanceof Error && part.stack) || String(part)));
}

/**
 * Creates the extension's output channel. Everything written to it is redacted, because users attach it to bug reports.
 */
export function createLog(): vscode.LogOutputChannel {
  const channel = vscode.window.createOutputChannel('Distributed Lab', { log: true });
  const redacting = writers.map((name) => [
    name,
    { value: (...parts: unknown[]): void => channel[name](parts.map(textOf).join(' ')) },
  ]);
  return Object.create(channel, Object.fromEntries(redacting));
}
