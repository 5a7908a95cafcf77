import { text } from '../../../src/common/text/text.ts';
import type { Workload } from '../../../src/engine/search/workload/workload.ts';
import type { Stage } from '../../../src/engine/stage/stage.ts';

/** Returns a workload whose first request runs a handwritten script. Later requests do nothing. */
export function scriptedWorkload(run: (stage: Stage) => Promise<void>): Workload<number> {
  return {
    inputs: { ordinary: { description: text('a script', '一段脚本'), generate: (n) => n } },
    horizon: 0,
    contract: {},
    start({ stage }) {
      let running: Promise<void> | undefined;
      // The engine tolerates a failed request, so `settle` reports the script's errors.
      return { send: () => (running ??= run(stage)), settle: async () => running };
    },
  };
}
