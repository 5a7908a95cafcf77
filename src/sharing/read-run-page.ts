/** Reads the data that a shared page holds besides its history. */
import * as v from 'valibot';
import { streamHistoryOrPage } from '../history/detect-format.ts';
import { dataElement } from '../history/html-embedding.ts';
import { checkNesting } from '../platform/files/size-limits.ts';
import { type SharedRun, sharedIds, sharedRun } from '../protocol/shared-run.ts';

/**
 * Returns the lab and the code that came with a run, or undefined if the file is not a page or that part is damaged.
 * Never rejects: `readHistory` explains why a file cannot be read.
 */
export async function readShared(path: string): Promise<SharedRun | undefined> {
  try {
    for await (const content of streamHistoryOrPage(path)) {
      if (typeof content !== 'string') break;
      const json = dataElement(content, sharedIds.run)?.content ?? '';
      checkNesting(json, path);
      return v.parse(sharedRun, JSON.parse(json));
    }
    return undefined;
  } catch {
    return undefined;
  }
}
