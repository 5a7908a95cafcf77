/** Names source lines in a run whose services have files of the same name, such as 'app.js' and 'inventory/app.js'. */

import type { SourceLine } from '../../src/common/protocol/history.ts';
import { cachedIndex } from '../../src/common/run-model/operations.ts';
import { framesOf } from '../../src/common/verdicts/call-stack.ts';
import { fileName, sourceLineText } from '../model/format.ts';
import { spansServices } from '../model/http-calls.ts';
import type { RunModel } from '../model/run-model.ts';

const filesByName = cachedIndex(({ commands }: RunModel) => {
  const frames = commands.flatMap(({ invoke }) => framesOf(invoke)).filter(({ library }) => !library);
  return Map.groupBy(new Set(frames.map(({ file }) => file)), fileName);
});

const foldersOf = (file: string): string[] => file.split(/[\\/]/).slice(0, -1);

/** Formats a source line, with the first folder that tells its file from the run's other files of that name. */
export function lineName(model: RunModel | undefined, line: SourceLine): string {
  const namesakes = model && spansServices(model) ? (filesByName(model).get(fileName(line.file)) ?? []) : [];
  const others = namesakes.filter((file) => file !== line.file).map(foldersOf);
  if (others.length === 0) return sourceLineText(line);
  const own = foldersOf(line.file);
  const depth = own.findIndex((_, i) =>
    others.every((other) => other.slice(0, i + 1).join() !== own.slice(0, i + 1).join()),
  );
  return (depth < 0 ? '' : `${own[depth]}/${depth < own.length - 1 ? '…/' : ''}`) + sourceLineText(line);
}
