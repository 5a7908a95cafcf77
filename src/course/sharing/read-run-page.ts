/** Reads the lab description and source files embedded in a shared page. */
import * as v from 'valibot';
import { streamHistoryOrPage } from '../../common/history/detect-format.ts';
import { dataElement } from '../../common/history/html-embedding.ts';
import { checkNesting } from '../../common/platform/files/size-limits.ts';
import { type SharedRun, sharedIds, sharedRun } from '../../common/protocol/shared-run.ts';

/**
 * Returns the lab description and source files for a shared run. Returns undefined if the file is not a shared page or
 * the embedded data is corrupt. This function never rejects, because `readHistory` already reports unreadable files.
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
