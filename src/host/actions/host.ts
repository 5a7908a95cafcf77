/** The parts of the extension that user actions work on. extension.ts creates them. */
import type * as vscode from 'vscode';
import type { LabInfo } from '../../protocol/catalogue.ts';
import type { Code } from '../code.ts';
import type { Exercises } from '../exercise.ts';
import type { FaultMap } from '../fault-map.ts';
import type { LabProcess } from '../lab-process.ts';
import type { Learning } from '../learning.ts';
import type { Opening } from '../opening.ts';
import type { Panel } from '../panel.ts';
import type { PastRuns } from '../past-runs.ts';
import type { Session } from '../session.ts';

export interface Host {
  readonly catalogue: () => Promise<readonly LabInfo[]>;
  readonly session: Session;
  readonly process: LabProcess;
  readonly opening: Opening;
  readonly panel: Panel;
  readonly code: Code;
  readonly exercises: Exercises;
  readonly learning: Learning;
  readonly pastRuns: PastRuns;
  readonly faultMap: FaultMap;
  readonly log: vscode.LogOutputChannel;
  /** The package's dist folder. */
  readonly dist: string;
  /** Remembers the lab over a reload of the window. */
  readonly memory: vscode.Memento;
}

/** What an action applies to. Omitted fields default to the current selection. */
export interface Target {
  readonly lab?: string;
  readonly scene?: string;
  readonly client?: string;
}
