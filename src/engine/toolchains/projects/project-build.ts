import type { Text } from '../../../common/text/text.ts';
import type { PythonChoice } from '../find-python.ts';

/** The input of a project builder. */
export interface ProjectBuild {
  /** The absolute path of the project. */
  readonly folder: string;
  /** The contents of the project's files, by '/'-separated relative path. */
  readonly files: ReadonlyMap<string, Buffer>;
  readonly python: PythonChoice;
  readonly signal: AbortSignal;
  report(message: Text): void;
}
