import type { Arguments } from '../arguments/command-definitions.ts';
import { collectResults } from '../output/collect-results.ts';

/** Loads only one of the two searches, because loading the labs would delay a service's first finding. */
export function breakCommand({ values, positionals: [id = ''] }: Arguments<'break'>): Promise<number> {
  return collectResults('break', values.junit, async (report) =>
    values.app === undefined
      ? (await import('./break-lab.ts')).breakLab(id, values, report)
      : (await import('./break-app.ts')).breakApp(values.app, values, report),
  );
}
