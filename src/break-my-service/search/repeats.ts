/** A run that took a shortcut is repeated without it if it fails. */
import { text } from '../../common/text/text.ts';
import type { CaseRun } from '../run/run-case.ts';

/** Returns the repeat. If only the first run failed, the cause may be a rare bug, so the scenario cannot pass. */
export function afterRepeat(first: CaseRun, repeat: CaseRun): CaseRun {
  const name = repeat.violation ? undefined : first.violation?.invariant;
  if (name !== undefined)
    first.stage.behavior.doubt ??= text(
      `"${name}" failed in one run, but not when that run was repeated. Search again.`,
      `“${name}”在一次运行中失败，但重复该次运行时没有重现。请重新搜索。`,
    );
  return repeat;
}
