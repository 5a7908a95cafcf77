/** A row of the Home view. */
import type { InvalidLab } from '../../common/protocol/lab-process-messages.ts';
import type { Text } from '../../common/text/text.ts';
import type { Icon } from './labels-and-icons.ts';

/** The argument of a row's commands. */
export interface RowTarget {
  readonly lab?: string;
  readonly scene?: string;
  readonly card?: string;
  readonly challenge?: string;
  readonly incident?: string;
  /** Whether to record the sample instead of a service in the workspace. */
  readonly isSample?: true;
  /** Whether starting the lab puts the learner on the core path or takes them off it. */
  readonly corePath?: boolean;
}

export interface Row {
  readonly id: string;
  readonly label: Text;
  readonly description?: Text | undefined;
  /** What a screen reader says instead of the label and the description. */
  readonly spoken?: Text;
  readonly tooltip?: Text;
  readonly icon?: Icon;
  /** The `viewItem` in the menus of package.json. */
  readonly menu?: 'lab' | 'scene' | 'exercise' | 'questions';
  /** The command that a click or Enter runs. */
  readonly command?: string;
  readonly target?: RowTarget;
  /** The position that a click or Enter opens. */
  readonly location?: Pick<InvalidLab, 'file' | 'line' | 'column'>;
  readonly children?: () => Row[];
  readonly expanded?: boolean;
}
