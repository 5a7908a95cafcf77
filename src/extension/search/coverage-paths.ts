import { realpath } from 'node:fs/promises';
import { dirname, relative, resolve } from 'node:path';
import type { CoverageReport } from '../../common/protocol/code-coverage.ts';

/**
 * Converts a report's real paths to the paths under which the editor opens the files. The two differ on Windows, and
 * when the workspace is reached through a symbolic link.
 * @param mine the editor's path for the learner's file
 */
export async function withEditorPaths(report: CoverageReport, mine: string): Promise<CoverageReport> {
  const folder = dirname(mine);
  const realFolder = await realpath(folder).catch(() => folder);
  const files = report.files.map((entry) => ({ ...entry, file: resolve(folder, relative(realFolder, entry.file)) }));
  return { ...report, files };
}
