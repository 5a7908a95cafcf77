/** The extension components that user actions depend on. They are created in extension.ts. */
import type * as vscode from 'vscode';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { DocumentViewer } from '../editor/document-viewer.ts';
import type { LineProblems } from '../editor/line-problems.ts';
import type { SourceFollower } from '../editor/source-follower.ts';
import type { ExerciseFiles } from '../exercises/exercise-files.ts';
import type { ProgressTracker } from '../exercises/progress-tracker.ts';
import type { LabStarter } from '../labs/lab-starter.ts';
import type { LearningStore } from '../labs/learning-store.ts';
import type { WindowSession } from '../labs/window-session.ts';
import type { LabPanel } from '../panel/lab-panel.ts';
import type { PastRuns } from '../panel/past-runs.ts';
import type { LabProcess } from '../processes/lab-process.ts';

export interface Host {
  readonly catalogue: () => Promise<readonly LabInfo[]>;
  readonly session: WindowSession;
  readonly process: LabProcess;
  readonly starter: LabStarter;
  readonly panel: LabPanel;
  readonly viewer: DocumentViewer;
  readonly source: SourceFollower;
  readonly exercises: ExerciseFiles;
  /** The errors from the last compilation of the learner's code. */
  readonly compileErrors: LineProblems;
  readonly progress: ProgressTracker;
  readonly learning: LearningStore;
  readonly pastRuns: PastRuns;
  /** Goes to the position at which the learner left the selected challenge. */
  readonly resumeChallenge: () => Promise<void>;
  readonly log: vscode.LogOutputChannel;
  /** The package's dist folder. */
  readonly dist: string;
  /** Storage that preserves the learner's place across window reloads. */
  readonly workspaceState: vscode.Memento;
}

/** The target of an action. Omitted fields default to the current selection. */
export interface Target {
  readonly lab?: string;
  readonly scene?: string;
  readonly challenge?: string;
  readonly client?: string;
}
